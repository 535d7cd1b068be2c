# Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.
"""Prints each event of a stream once, across reconnects. Requires websockets 10 or later.

    python3 follow.py ws://127.0.0.1:10081 SCOPE/STREAM

For a secured server, use wss://, and set ACCESS_TOKEN to a token or ticket and SSL_CERT_FILE to the CA certificate.
"""

import asyncio
import json
import os
import random
import sys

import websockets
from websockets.exceptions import ConnectionClosed, InvalidHandshake

PERMITS = 100
PERMANENT_CLOSE_CODES = {1002, 1003, 1007, 1008, 1009, 4401}


async def send(socket, op, **fields):
    await socket.send(json.dumps({"op": op, "id": "follow", **fields}))


async def receive(socket):
    message = json.loads(await socket.recv())
    if message["op"] == "error":
        raise (ConnectionError if message["status"] == 503 else RuntimeError)(message["detail"])
    return message


async def follow(url, stream, position="earliest", token=None):
    """Yields events until the end of a sealed stream."""
    while True:
        try:
            # The library's pings detect a dead connection.
            async with websockets.connect(f"{url}/v1/socket", max_size=None, max_queue=2 * PERMITS) as socket:
                if token:
                    await send(socket, "authenticate", token=token)
                    await receive(socket)
                await send(socket, "subscribe", stream=stream, permits=PERMITS, positions="event", **{"from": position})
                while (message := await receive(socket))["op"] != "ended":
                    if message["op"] == "subscribed":
                        position = message.get("position", position)
                    elif message["op"] == "event":
                        yield message
                        position = message["position"]
                        await send(socket, "permit", permits=1)
                return
        except (ConnectionClosed, InvalidHandshake, OSError, asyncio.TimeoutError) as error:
            if isinstance(error, ConnectionClosed) and error.rcvd and error.rcvd.code in PERMANENT_CLOSE_CODES:
                raise
            print(f"reconnecting: {error}", file=sys.stderr)
            await asyncio.sleep(random.uniform(0.1, 2))


async def main(url, stream):
    async for event in follow(url, stream, token=os.environ.get("ACCESS_TOKEN")):
        print(event.get("text", event.get("base64")), flush=True)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    asyncio.run(main(*sys.argv[1:]))
