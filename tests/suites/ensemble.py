"""A pytest plugin that gives kazoo's suite the server at SERVER_PORT in place of the ensemble that it would start."""

import importlib
import os
import sys
import types

import pytest


class Server:
    running = True
    client_port = int(os.environ["SERVER_PORT"])
    address = f"127.0.0.1:{client_port}"

    def run(self):
        pass

    def stop(self):
        pytest.skip("stops a server")


class Cluster(list):
    def get_logs(self):
        return []

    def terminate(self):
        pass

    def get_ssl_client_configuration(self):
        pytest.skip("needs TLS")


# The harness imports these for TLS only.
sys.modules.update(jks=types.ModuleType("jks"), OpenSSL=types.ModuleType("OpenSSL"))
importlib.import_module("kazoo.testing.harness").get_global_cluster = lambda: Cluster([Server()] * 3)
