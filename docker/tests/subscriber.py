"""A web site on port 8000 whose page follows the stream of Client.java. Usage: subscriber.py PUBLIC_URL PRIVATE_URL

The page reports the number of events that it has received, or the first error, to /out/page."""
import http.server
import json
import pathlib
import subprocess
import sys

gateway = sys.argv[1]
PAGE = """<script type="module">
import { HeadraceClient } from 'GATEWAY/v1/client.js'
const client = new HeadraceClient('GATEWAY', { token: async () => (await fetch('/token')).text() })
const expected = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9] // the next number of each key
let state = 0
setInterval(() => fetch('/state', { method: 'POST', body: state }), 1000)
try {
  for await (const event of client.subscribe('test/events', { from: 'earliest' })) {
    const number = parseInt(event.text)
    if (number < 0) continue
    if (number !== expected[number % 10]) throw new Error(`received ${number} instead of ${expected[number % 10]}`)
    expected[number % 10] += 10
    state++
  }
} catch (error) {
  state = error
}
</script>""".replace("GATEWAY", gateway)


def ticket():
    password = pathlib.Path("/root/admin-password").read_text().strip()
    response = subprocess.check_output(
        ["curl", "-fsS", "-K", "-", "--retry", "20", "--retry-delay", "1", "--max-time", "15", "--cacert", "/root/authority.pem",
         "--retry-all-errors", "--json", "{}", sys.argv[2] + "/v1/scopes/test/streams/events/tickets"],
        input=f"user = admin:{password}", text=True)
    return json.loads(response)["ticket"]


class SiteHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.respond(ticket() if self.path == "/token" else PAGE)

    def do_POST(self):
        pathlib.Path("/out/page").write_bytes(self.rfile.read(int(self.headers["Content-Length"])) + b"\n")
        self.respond("")

    def respond(self, text):
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(text.encode())


http.server.ThreadingHTTPServer(("127.0.0.1", 8000), SiteHandler).serve_forever()
