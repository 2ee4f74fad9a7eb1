"""The web application for a process that applies gevent's patches before it forks."""

import importlib

import gevent.monkey

gevent.monkey.patch_all()
application = importlib.import_module("web_app").application
