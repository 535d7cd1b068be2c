"""A load balancer that hands each connection to the first node that is ready: balancer.py HOST:PORT HOST:PORT:HTTP_PORT..."""
import contextlib
import http.client
import socket
import socketserver
import ssl
import sys
import threading
import urllib.request

nodes = [node.split(":") for node in sys.argv[2:]]
trust = ssl._create_unverified_context()  # as the probes of load balancers do


def copy(source, target):
    with contextlib.suppress(OSError):
        target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while data := source.recv(1 << 16):
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


class Connection(socketserver.BaseRequestHandler):
    def handle(self):
        for host, port, http_port in nodes:
            try:
                urllib.request.urlopen(f"https://{host}:{http_port}/health/ready", context=trust, timeout=10).close()
                node = socket.create_connection((host, port))
            except (OSError, http.client.HTTPException) as error:
                print(f"not {host}:{port}: {error}", flush=True)
                continue
            with node:
                back = threading.Thread(target=copy, args=(node, self.request))
                back.start()
                copy(self.request, node)
                back.join()
            return


socketserver.ThreadingTCPServer.allow_reuse_address = True
own_host, own_port = sys.argv[1].split(":")
socketserver.ThreadingTCPServer((own_host, int(own_port)), Connection).serve_forever()
