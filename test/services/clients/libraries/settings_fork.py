"""Loads a folder, loses its key OLD, and forks. The child must have that key, and follow a change of NEW."""

import json
import os
import sys

import strongroom

folder = sys.argv[1]
client = strongroom.Client(timeout=60)
kv = client.kv()
kv.put(f"{folder}/env", {"OLD": "1", "NEW": "1"})
settings = kv.settings(folder)
first = settings.current
kv.put(f"{folder}/env", {"NEW": "2"})
settings.next(first)
if (pid := os.fork()) == 0:
    inherited = settings.current
    kv.put(f"{folder}/env", {"NEW": "3"})
    print(json.dumps([dict(inherited), dict(settings.next(inherited)), settings.kept]), flush=True)
    os._exit(0)
os.waitpid(pid, 0)
client.close()
