import { chmodSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { newHost } from "../support/addresses.ts";
import { outcome } from "../support/programs.ts";
import { program, startAgent, type TestAgent, temporaryDir } from "./support.ts";

const host = newHost();

describe("disco ui", () => {
	let agent: TestAgent;
	const dir = temporaryDir();
	const opened = join(dir, "opened");
	const browser = join(dir, "browser");
	beforeAll(async () => {
		// This script records the URL that it was given, and the URL's redirect target.
		const code = `fetch(process.argv[1], { redirect: "manual" }).then(({ headers }) =>
			require("fs").writeFileSync("${opened}", process.argv[1] + " " + headers.get("location")))`;
		writeFileSync(browser, `#!/bin/sh\nexec ${process.execPath} -e '${code}' "$1"\n`);
		chmodSync(browser, 0o755);
		agent = await startAgent(host, { args: ["-ui"] });
	});
	afterAll(() => agent.kill("SIGKILL"));

	const ui = (env: Record<string, string>) =>
		outcome(process.execPath, [program, "ui"], { env: { CONSUL_HTTP_ADDR: agent.httpAddress, ...env } });

	it("opens the pages", async () => {
		expect(await ui({ BROWSER: browser })).toMatchObject({ exitCode: 0, stderr: "" });
		expect(readFileSync(opened, "utf8")).toMatch(new RegExp(String.raw`^http://${host}:\d+/ ui/$`));
	});

	it("passes the token on without showing it in the browser's arguments", async () => {
		expect(await ui({ BROWSER: browser, CONSUL_HTTP_TOKEN: "secret" })).toMatchObject({ exitCode: 0, stderr: "" });
		expect(readFileSync(opened, "utf8")).toMatch(
			new RegExp(String.raw`^http://127\.0\.0\.1:\d+/[\w-]+ http://${host}:\d+/#token=secret$`),
		);
	});

	it("uses xdg-open only on a desktop or if BROWSER names it, and prints the tunnel on a server", async () => {
		symlinkSync(browser, join(dir, "xdg-open"));
		const server = { PATH: dir, BROWSER: "", DISPLAY: "", WAYLAND_DISPLAY: "", WSL_DISTRO_NAME: "" };

		expect(await ui(server)).toMatchObject({ exitCode: 0, stdout: expect.stringContaining("ssh -L") });
		for (const name of ["DISPLAY", "WAYLAND_DISPLAY", "WSL_DISTRO_NAME", "BROWSER"]) {
			const desktop = { ...server, [name]: name === "BROWSER" ? "xdg-open" : "set" };
			expect(await ui(desktop), name).toMatchObject({ exitCode: 0, stdout: expect.stringContaining("Opening") });
		}
	});

	it("reports a browser that cannot be started", async () => {
		const { exitCode, stderr } = await ui({ BROWSER: join(dir, "none"), CONSUL_HTTP_TOKEN: "secret" });
		expect(exitCode).toBe(1);
		expect(stderr).toContain("failed to open a browser");
	});
});
