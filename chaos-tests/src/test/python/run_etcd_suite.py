"""Runs the test suite of etcd3gw or tooz for EtcdClientSuitesIT, and prints the outcome of each test.

Usage: run_etcd_suite.py GATEWAY_HOST:PORT PYTEST_ARGUMENT...
"""

import functools
import sys

import etcd3gw
import pytest
from urllib3.util import connection

host, port = sys.argv[1].split(":")

# The tests of etcd3gw always connect to port 2379, and use the path /v3alpha, which etcd has removed.
connect = connection.create_connection
connection.create_connection = lambda _, *args, **kwargs: connect((host, int(port)), *args, **kwargs)
etcd3gw.Etcd3Client.__init__ = functools.partialmethod(etcd3gw.Etcd3Client.__init__, api_path="/v3/")

# tooz 3.1.0 passes api_path to this function, which has no such parameter in etcd3gw 2.0.0.
etcd3gw.client = etcd3gw.Etcd3Client


class Outcomes:
    def __init__(self):
        self.by_test = {}

    def pytest_runtest_logreport(self, report):
        if report.when == "call" or not report.passed:
            self.by_test[report.nodeid.rsplit("::", 1)[1]] = report.outcome


outcomes = Outcomes()
pytest.main(["-v", "--tb=short", "--assert=plain", "--disable-warnings", "--pyargs", *sys.argv[2:]], [outcomes])
for test, outcome in outcomes.by_test.items():
    print("OUTCOME", outcome, test)
