"""Each request of a counterexample names the line that has sent it. OVERTAKE_BINARY is the binary."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path


class Origins(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def overtake(self, *arguments, **variables):
        command = [os.environ["OVERTAKE_BINARY"], *arguments]
        return subprocess.run(command, cwd=self.folder, env=os.environ | variables, capture_output=True, text=True)

    def falsify(self, file, *flags, **variables):
        shutil.copy(Path(__file__).with_name(file), self.folder)
        runtime = "node" if file.endswith(".js") else "python3"
        ran = self.overtake("run", "--save", "overtake.toml", *flags, "--", runtime, file, **variables)
        self.assertEqual(ran.returncode, 1, ran.stdout + ran.stderr)
        return ran

    def names_the_lines(self, file, *flags, **variables):
        ran = self.falsify(file, *flags, **variables)
        lines = enumerate((self.folder / file).read_text().splitlines(), 1)
        requests = {line.split(" sends ")[1]: number for number, line in lines if " sends " in line}
        self.assertGreaterEqual(len(requests), 2)
        for request, number in requests.items():
            rows = re.findall(rf"client \d  {request}.*", ran.stdout)
            self.assertEqual([row.split()[-1] for row in rows], [f"{file}:{number}"] * 2, ran.stdout)
        return ran

    def test_terminal_annotation_and_page(self):
        ran = self.names_the_lines("blocking.py", "--redis", GITHUB_ACTIONS="true", GITHUB_WORKSPACE=str(self.folder))
        self.assertIn('blocking.py:9   return int(client.get("count") or 0)', ran.stdout)
        self.assertRegex(ran.stderr, r"::error file=blocking.py,line=12,title=.*An update is lost")
        self.assertRegex(ran.stderr, r"::notice file=blocking.py,line=9,title=.*GET count")
        [trace] = self.folder.glob("findings/*.trace")
        self.assertEqual(self.overtake("replay", "--html", trace).returncode, 0)
        self.assertRegex(trace.with_suffix(".html").read_text(), r"SET count 1: OK. <code [^>]*>blocking.py:12<")

    def test_asyncio(self):
        self.names_the_lines("tasks.py", "--redis")

    def test_a_library_that_sends_from_its_own_thread(self):
        self.names_the_lines("own_thread.py", "--zookeeper", "--setup", "python3 own_thread.py setup")

    def test_ioredis(self):
        self.names_the_lines("offline-queue.js", "--redis")

    def test_node_redis(self):
        self.names_the_lines("batches.js", "--redis")

    def test_mongodb(self):
        self.names_the_lines("documents.js", "--mongodb")

    def test_the_lines_of_a_replay_that_differs_are_dropped(self):
        ran = self.falsify("traced.py", "--redis")
        self.assertIn("SET count 1", ran.stdout)
        self.assertNotRegex(ran.stdout, r"traced.py:\d|DEL")

    def test_the_users_sitecustomize_still_runs(self):
        (self.folder / "site").mkdir()
        (self.folder / "site/sitecustomize.py").write_text("import os; os.environ['REDIS_URL'] = 'redis://localhost'")
        variables = {"PYTHONPATH": str(self.folder / "site")}
        shutil.copy(Path(__file__).with_name("blocking.py"), self.folder)
        ran = self.overtake("run", "--redis", "--", "env", "REDIS_URL=", "python3", "blocking.py", **variables)
        self.assertIn("blocking.py:12", ran.stdout)


if __name__ == "__main__":
    unittest.main()
