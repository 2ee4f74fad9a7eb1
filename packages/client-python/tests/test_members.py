import asyncio

from strongroom._keeper import Tasks
from strongroom._members import Members
from strongroom._settings import Settings


def test_a_watch_between_two_nodes_rests_for_one_more_round():
    members = Members(Settings({"addresses": ["127.0.0.1:1", "127.0.0.1:2"], "insecure": True}), Tasks())
    members._rests = 9
    members.leave(asyncio.run(members.pick_patiently()), quietly=True)
    assert (members._rests, members._only_watches()) == (1, True)
