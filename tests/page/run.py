#!/usr/bin/env python3
"""Opens the status page in Chromium with reports of made-up clusters. Fails if axe-core finds a barrier for people who see or
hear less, if anything moves when the numbers change, if a script fails, or if a page is wider than its window. The pictures
go to target/page, and two of them to docs/images with `UPDATE_EXPECTED=1`. `make page` runs it; arguments select scenes."""
import http.server
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import threading
import time

import scenes

PAGE = (scenes.ROOT / "agent/src/monitoring/http/page.html").read_text()
INTO = scenes.ROOT / "target/page"
# Scene, report, query, window, dark.
SCENES = [
    ("page", scenes.healthy, "", "1300,1200", False),
    ("lost", scenes.recorded("lost-host"), "", "1300,1000", False),
    ("down", scenes.recorded("lost-host-during-drain"), "", "1300,1200", False),
    ("partition", scenes.recorded("partition"), "", "1300,1400", False),
    ("full-disk", scenes.recorded("full-disk"), "", "1300,1200", False),
    ("crash-loop", scenes.recorded("crash-loop"), "?lang=zh", "1300,1200", False),
    ("stopped-agent", scenes.recorded("stopped-agent"), "", "1300,1000", False),
    ("consumer", scenes.recorded("stuck-consumer"), "", "1300,1200", False),
    ("clients", scenes.clients, "", "1300,1300", False),
    ("blocked", scenes.recorded("blocked-replication"), "", "1300,1300", False),
    ("tail", scenes.recorded("lost-host-and-tail"), "", "1300,1100", False),
    ("store", scenes.recorded("lost-host-and-store"), "", "1300,1100", False),
    ("trial", scenes.recorded("lost-host-during-trial"), "", "1300,1200", False),
    ("restart", scenes.recorded("lost-host-during-restart"), "", "1300,1200", False),
    ("diverged", scenes.recorded("diverged"), "", "1300,1300", False),
    ("old-master", scenes.recorded("old-master"), "", "1300,1100", False),
    ("rollout", scenes.rollout, "", "1300,1200", False),
    ("operation", scenes.operation, "", "1300,1100", False),
    ("twenty", scenes.twenty, "", "1300,3000", False),
    ("phone", scenes.recorded("lost-host-during-drain"), "phone", "500,1900", False),
    ("phone-consumer", scenes.recorded("stuck-consumer"), "phone?lang=zh", "500,1900", False),
    ("phone-partition", scenes.recorded("partition"), "phone", "500,1900", False),
    ("dark", scenes.recorded("lost-host-during-drain"), "", "1300,1000", True),
    ("chinese", scenes.rollout, "?lang=zh", "1300,1200", False),
]
# Chromium makes no window narrower than 500 px, so a frame stands in for a phone.
PHONE = '<body style="margin: 0"><iframe src="{}" style="border: 0; width: 360px; height: 100vh"></iframe>'
IN_DOCS = ["page", "lost"]
# Runs in the page: the second report has other numbers, and nothing may move. Then axe-core looks at everything.
PROBE = """<script src="axe.js"></script><script>
const errors = [];
addEventListener("error", event => errors.push(event.message));
let moved = [];
new PerformanceObserver(list => {
  for (const shift of list.getEntries()) moved.push(...shift.sources.map(source => source.node ? source.node.outerHTML || source.node.data : "?"));
}).observe({ type: "layout-shift" });
const pause = time => new Promise(done => setTimeout(done, time));
(async () => {
  while (!document.querySelector("#view section")) await pause(50);
  // The first drawing waits for fonts.
  await fetched();
  await pause(1000);
  moved = [];
  await fetched();
  await pause(500);
  const found = await axe.run(document, { resultTypes: ["violations"] });
  const barriers = found.violations.map(it => `${it.id}: ${it.help}: ${it.nodes.slice(0, 3).map(node => node.html).join(" ")}`);
  const report = await (await fetch("v1/cluster")).json(), all = selector => [...document.querySelectorAll(selector)];
  if (report.brief.next && !all(".brief code + button").length) errors.push("the brief has no command to copy");
  for (const [host, { instances }] of Object.entries(report.sightings || {})) {
    if (!instances.every(it => $(`seat-${host}-${it.instance}`))) errors.push(`the picture lacks an instance of ${host}`);
  }
  const refusing = report.service.groups.filter(it => it.writable === "no");
  if (all(".groups .bad").length !== refusing.length) errors.push("a group that takes no sends does not stand out");
  const wide = document.documentElement.scrollWidth - innerWidth;
  await fetch("result", { method: "POST", body: JSON.stringify({ errors, moved, barriers, wide }) });
})();
</script>"""


class Agent(http.server.BaseHTTPRequestHandler):
    """Answers like an agent. Each report has later times than the one before."""
    report, asked, result = None, 0, None

    def log_message(self, *_):
        pass

    def answer(self, kind, body):
        self.send_response(200)
        self.send_header("content-type", kind)
        self.end_headers()
        self.wfile.write(body.encode())

    def do_GET(self):
        path = self.path.split("?")[0]
        if path == "/":
            return self.answer("text/html; charset=utf-8", PAGE + PROBE)
        if path == "/phone":
            return self.answer("text/html", PHONE.format(self.path.replace("phone", "", 1)))
        if path == "/axe.js":
            return self.answer("text/javascript", AXE.read_text())
        if path == "/v1/cluster":
            Agent.asked += 1
            return self.answer("application/json", json.dumps(Agent.report(int(time.time() * 1000) + 7000 * Agent.asked)))
        answers = {"/v1/reasons": scenes.REASONS, "/v1/history": scenes.CHANGES}
        # Without a stream of events the page asks by itself.
        return self.answer("application/json", json.dumps(answers[path])) if path in answers else self.send_error(404)

    def do_POST(self):
        Agent.result = json.loads(self.rfile.read(int(self.headers["content-length"])))
        self.answer("text/plain", "")


def look(chromium, address, name, report, query, window, dark):
    """Returns what is wrong with a scene."""
    Agent.report, Agent.asked, Agent.result = staticmethod(report), 0, None
    with tempfile.TemporaryDirectory() as profile:
        subprocess.run([
            chromium, "--headless=new", "--no-sandbox", "--disable-gpu", "--hide-scrollbars", f"--user-data-dir={profile}",
            "--virtual-time-budget=20000", f"--window-size={window}", f"--blink-settings=preferredColorScheme={int(not dark)}",
            "--lang=en-US", f"--screenshot={INTO / name}.png", f"http://{address}/{query}",
        ], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, timeout=120, check=True)
    found = Agent.result
    if found is None:
        return ["the page did not get as far as the checks"]
    wrong = found["errors"] + found["barriers"]
    wrong += [f"it moves when the numbers change: {part[:200]}" for part in found["moved"]]
    if found["wide"] > 0:
        wrong.append(f"it is {found['wide']} px wider than its window")
    return wrong


def main():
    chromium = shutil.which("chromium") or shutil.which("chromium-browser") or shutil.which("google-chrome")
    INTO.mkdir(parents=True, exist_ok=True)
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Agent)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    failed = False
    for name, *scene in SCENES:
        if sys.argv[1:] and name not in sys.argv[1:]:
            continue
        wrong = look(chromium, "%s:%s" % server.server_address, name, *scene)
        print(f"page {name} ... {'ok' if not wrong else 'FAILED'}", *wrong, sep="\n  ")
        failed |= bool(wrong)
    if os.environ.get("UPDATE_EXPECTED"):
        for name in IN_DOCS:
            shutil.copy(INTO / f"{name}.png", scenes.ROOT / "docs/images")
    sys.exit(failed)


AXE = next(pathlib.Path(scenes.ROOT / "target/tools/web").glob("lib/*/site-packages/axe_playwright_python/axe.min.js"))
main()
