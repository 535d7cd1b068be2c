"""Runs the commands of a documentation page in order, in the current directory. Usage: follow.py PAGE [SKIP_TEXT]...

A command is a code block line that starts with ./headrace, and must succeed. If it is prefixed with $, the following lines must appear
in its output, in order. "…", timestamps, IDs and ephemeral ports are wildcards.

A server runs until a later block starts servers, or another server needs its data directory.
"""

import re
import signal
import subprocess
import sys
import time
from pathlib import Path

TIMEOUT_SECONDS = 300
SERVER = re.compile(r"\./headrace (standalone|server|cluster start)\b")
# These commands are retried because their output is eventually consistent; for example, accounts are reloaded periodically.
EVENTUALLY = re.compile(r"\./headrace (audit|cluster status|.* --certificate)\b")
WILDCARD = re.compile(r"…|\d{4}-\d\d-\d\dT[\d:.]+Z|[\da-f-]{36}|(?<=:)[3-6]\d{4}\b")
ASKS_FOR_PASSWORD = re.compile(r"\./headrace user add \w+$")
TYPED = "of the test only\n" * 2


def blocks(page):
    """Yields the commands of each block, with their expected output."""
    for fenced, indented in re.findall(r"^```\n(\$ .*?)^```|^(    (?:\$ )?\./headrace .*?)\n\n(?=\S|    \$)", page + "\n.", re.M | re.S):
        text = re.sub(r"\\\n\s*", "", fenced or indented)
        commands = []
        for line in filter(None, map(str.strip, text.splitlines())):
            if line.removeprefix("$ ").startswith("./headrace "):
                commands.append((line.removeprefix("$ "), []))
            else:
                commands[-1][1].append(line)
        yield commands


def has(output, lines):
    rest = iter(output.splitlines())
    patterns = (".*".join(map(re.escape, WILDCARD.split(line))) for line in lines if line != "…")
    return all(any(re.fullmatch(pattern, line.strip()) for line in rest) for pattern in patterns)


def fail(command, lines, output):
    sys.exit("\n".join([command, "should have printed:", *lines, "but printed:", output]))


def start(command, lines, log):
    with log.open("w") as out:
        server = subprocess.Popen(["bash", "-c", "exec " + command], stdin=subprocess.DEVNULL, stdout=out, stderr=out)
    end = time.monotonic() + TIMEOUT_SECONDS
    while not re.search(r"^READY .*\n", log.read_text(), re.M):
        if server.poll() is not None or time.monotonic() > end:
            fail(command, ["READY …"], log.read_text())
        time.sleep(0.1)
    if not has(log.read_text(), lines):
        fail(command, lines, log.read_text())
    return server


def stop(servers):
    """Stops servers in reverse order, because later ones may depend on earlier ones."""
    for server in reversed(servers):
        server.send_signal(signal.SIGTERM)
        server.wait(TIMEOUT_SECONDS)


def run(command, lines):
    end = time.monotonic() + (TIMEOUT_SECONDS if EVENTUALLY.match(command) else 0)
    expects_error = any(line.startswith("headrace: ") for line in lines)
    in_terminal = ["script", "-qec", command, "/dev/null"]
    shell = in_terminal if ASKS_FOR_PASSWORD.match(command) else ["bash", "-c", command]
    while True:
        done = subprocess.run(shell, input=TYPED, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if (done.returncode != 0) == expects_error and has(done.stdout, lines):
            return
        if time.monotonic() > end:
            fail(command, lines, done.stdout)
        time.sleep(1)


def main(page, *skipped):
    text = Path(page).read_text()
    found = list(blocks(text))
    if sum(map(len, found)) != len(re.findall(r"^ *(\$ )?\./headrace ", text, re.M)):
        sys.exit(f"{page} has commands outside a code block")
    servers = {}
    for number, commands in enumerate(found):
        if any(SERVER.match(command) for command, _ in commands):
            stop(servers.values())
            servers.clear()
        for command, lines in commands:
            if any(part in command for part in skipped):
                continue
            print(command, flush=True)
            if SERVER.match(command):
                data = "".join(re.findall(r"--data (\S+)", command))
                stop([servers.pop(data)] if data in servers else [])
                servers[data] = start(command, lines, Path(f"/out/{Path(page).stem}-{number}-{data}.server"))
            else:
                run(command, lines)
    stop(servers.values())


main(*sys.argv[1:])
