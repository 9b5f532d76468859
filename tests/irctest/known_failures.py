"""A pytest plugin that marks the tests that chatty fails on purpose. One that passes is an error."""

import pytest

OWN_NAME = "a user who logs in gets their account's name, and the test expects another"
AFTER_CONNECTING = "REGISTER works only after connecting"
REASONS = {
    "testKickPrivileges": "a room's founder can't be kicked",
    "testExtendedMonitorAccountNotify": OWN_NAME,
    "testExtendedMonitorAccountNotifyNoCap": OWN_NAME,
    "testPlainPostRegistrationAndReAuthenticate": OWN_NAME,
    "testPlainReAuthenticate": OWN_NAME,
    "testWhoxAccount": OWN_NAME,
    "RegisterBeforeConnectTestCase::testBeforeConnect": AFTER_CONNECTING,
    "RegisterNoLandGrabsTestCase::testBeforeConnect": AFTER_CONNECTING,
    "testPlainLarge800": "its password is too long for the REGISTER line that sets it up",
    "ErgoUtf8NickDisabledTestCase::testUtf8NonAsciiNick": "nicks need not be ASCII",
}


def pytest_collection_modifyitems(items):
    for item in items:
        for name, reason in REASONS.items():
            if item.nodeid.split("[")[0].endswith(f"::{name}"):
                item.add_marker(pytest.mark.xfail(reason=reason, strict=True))
