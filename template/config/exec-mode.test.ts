import { describe, expect, it } from "vitest";
import { parseCommandLine } from "./flags.ts";
import { loadConfig, loadConfigText } from "./load.ts";

const modeOf = (...args: string[]) => loadConfig(parseCommandLine(args), {}).exec?.mode;

describe("the mode of -exec", () => {
	it.each([
		["reload", "reload-word"],
		["./reload.sh", "reload-word"],
		["/usr/local/bin/haproxy_reload", "reload-word"],
		["nginx -t&&nginx -s reload", "reload-word"],
		["systemctl reload haproxy", "reload-word"],
		["flask run --reload", "reload-option"],
		["uvicorn --reload --reload-dir src app:app", "reload-option"],
		["gunicorn --preload app", "supervise"],
		["/srv/reload/server", "supervise"],
		["RELOAD=1 server", "supervise"],
		["haproxy -db -f haproxy.cfg", "supervise"],
	])("of %j is %s", (command, mode) => {
		expect(modeOf("-exec", command)).toBe(mode);
	});

	it.each(["-once", "-compat", "-exec-reload-signal=SIGHUP", "-exec-mode=supervise"])(
		"is supervise with %s",
		(flag) => {
			expect(modeOf("-exec", "reload", flag)).toBe("supervise");
		},
	);

	it("can be chosen in a file", () => {
		const { exec } = loadConfigText('exec { command = ["apply"] mode = "command" timeout = "2s" }', "c.hcl");
		expect(exec).toMatchObject({ mode: "command", timeoutMs: 2_000 });
	});

	it("refuses unknown modes and settings without an effect", () => {
		expect(() => modeOf("-exec=a", "-exec-mode=often")).toThrow(
			'invalid value "often"; expected auto, supervise or command',
		);
		expect(() => modeOf("-exec=a", "-exec-mode=command", "-exec-reload-signal=SIGHUP")).toThrow("reload_signal");
		expect(() => loadConfigText('template { exec { mode = "command" } }', "c.hcl")).toThrow("mode");
	});
});
