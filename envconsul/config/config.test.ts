import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { buildConfig, mergeLayers } from "./config.ts";
import { readConfigFiles } from "./config-files.ts";
import type { Layer } from "./config-schema.ts";

const dir = mkdtempSync(join(tmpdir(), "disco-env-"));
afterAll(() => rmSync(dir, { recursive: true }));

function file(name: string, text: string): string {
	const path = join(dir, name);
	mkdirSync(join(path, ".."), { recursive: true });
	writeFileSync(path, text);
	return path;
}

const decide = (layer: Layer, compat = false) =>
	buildConfig(layer, { environment: {}, client: { token: "env" }, once: false, compat });

test("a whole file", () => {
	const path = file(
		"all.hcl",
		`consul {
	address = "agent:8501"
	token = "t"
	auth { enabled = true username = "u" password = "p" }
	retry { attempts = 3 backoff = "1s" max_backoff = "8s" }
	ssl { enabled = true verify = false ca_cert = "ca" server_name = "s" }
	transport { dial_timeout = "3s" idle_conn_timeout = "4s" }
}
exec {
	command = ["flask", "run"]
	kill_signal = "SIGTERM"
	kill_timeout = "2s"
	splay = "1s"
	env { custom = ["A=1"] denylist = ["X"] blacklist = ["Y"] }
}
prefix { path = "a/{{ env \\"STAGE\\" }}" format = "X_{{ key }}" }
prefix { no_prefix = false path = "b@dc2" }
service { query = "v1.web" format_port = "PORT" }
kill_signal = ""
reload_signal = "SIGUSR2"
upcase = "true"
max_stale = "10m"
wait { min = "1s" }
log_level = "debug"
pid_file = "/run/x.pid"`,
	);
	const config = buildConfig(mergeLayers(readConfigFiles([path])), {
		environment: { STAGE: "prod" },
		client: {},
		once: true,
		compat: false,
	});
	expect(config).toMatchObject({
		client: {
			address: "agent:8501",
			token: "t",
			basicAuth: { username: "u", password: "p" },
			tlsEnabled: true,
			tls: { verify: false, caFile: "ca", serverName: "s" },
			connectTimeoutMs: 3000,
			idleConnectionMs: 4000,
		},
		sources: [
			{ prefix: "a/prod/", format: "X_{{ key }}" },
			{ prefix: "b/", datacenter: "dc2", namePrefix: "b_" },
			{ name: "web", tag: "v1", formats: { port: "PORT" } },
		],
		names: { upcase: true, sanitize: false, separator: undefined, includesFolderKeys: false },
		filter: { custom: ["A=1"], deny: ["X", "Y"] },
		command: { words: ["flask", "run"], killSignal: "SIGTERM", killTimeoutMs: 2000, splayMs: 1000 },
		killSignal: undefined,
		reloadSignal: "SIGUSR2",
		retry: { attemptsMax: 4, firstMs: 1000, maxMs: 8000 },
		maxStaleMs: 600_000,
		wait: { minMs: 1000, maxMs: 4000 },
		logLevel: "debug",
		pidFile: "/run/x.pid",
		http: undefined,
		once: true,
	});
});

test("later files override keys of earlier ones, source lists are appended, and directories are read in order", () => {
	file("d/20.hcl", 'prefix { path = "b" }\nexec { kill_timeout = "1s" }');
	file("d/10.json", '{"prefix": [{"path": "a"}], "exec": {"command": "env", "kill_timeout": "9s"}, "upcase": true}');
	file("d/sub/x", "upcase = false");
	expect(mergeLayers(readConfigFiles([join(dir, "d")]))).toEqual({
		prefix: [{ path: "a" }, { path: "b" }],
		exec: { command: ["env"], kill_timeout: 1000 },
		upcase: false,
	});
});

test("defaults", () => {
	expect(decide({ prefix: [{ path: "a" }], exec: { command: ["env"] } })).toMatchObject({
		client: { token: "env" },
		command: { killSignal: "SIGTERM", killTimeoutMs: 30_000, splayMs: 0 },
		killSignal: "SIGINT",
		reloadSignal: "SIGHUP",
		retry: { attemptsMax: 13, firstMs: 250, maxMs: 60_000 },
		maxStaleMs: 2000,
		logLevel: "info",
		wait: undefined,
		pidFile: undefined,
		http: undefined,
	});
});

test("with -compat the command is stopped with SIGINT", () => {
	expect(decide({ exec: { command: ["env"] } }, true).command?.killSignal).toBe("SIGINT");
});

test("logs starts and restarts, but not with -once and -compat", () => {
	const layer = { prefix: [{ path: "a" }], exec: { command: ["env"] } };
	expect(decide(layer, true).logLevel).toBe("warn");
	expect(decide({ ...layer, format: "shell" }).logLevel).toBe("warn");
	expect(decide({ ...layer, log_level: "err" }).logLevel).toBe("error");
});

test("a repeated prefix counts once, at its last position", () => {
	const { sources } = decide({
		prefix: [{ path: "a", format: "x" }, { path: "b" }, { path: "a/" }],
		exec: { command: ["env"] },
	});
	expect(sources).toMatchObject([{ prefix: "b/" }, { prefix: "a/" }]);
	expect(sources[1]).toHaveProperty("format", undefined);
});

test("with -compat a configuration without sources is valid", () => {
	expect(decide({ exec: { command: ["env"] } }, true).sources).toEqual([]);
});

test.each<[string, string, string]>([
	["bogus = 1", "CONFIG_KEY_UNKNOWN", 'unknown key "bogus"'],
	["upcase = = 1", "CONFIG_SYNTAX", 'expected a value, found "="'],
	["vault { lease_renewal_threshold = 90 }", "CONFIG_VALUE_INVALID", "90 is not a number above 0 and up to 1"],
	["exec { command = [1] }", "CONFIG_VALUE_INVALID", "exec.command: a list is not a string or a list of strings"],
	['wait { min = "5" }', "CONFIG_VALUE_INVALID", 'wait.min: "5" is not a duration'],
])("%s is an error that names its place", (text, code, message) => {
	const path = file("bad.hcl", text);
	expect(() => readConfigFiles([path])).toThrow(expect.objectContaining({ code }));
	expect(() => readConfigFiles([path])).toThrow(message);
	expect(() => readConfigFiles([path])).toThrow(`${path}:1:`);
});

test("names a missing file", () => {
	expect(() => readConfigFiles(["/no/such"])).toThrow(
		expect.objectContaining({ code: "CONFIG_UNREADABLE", message: "cannot read configuration /no/such: no such file" }),
	);
});

test("a JSON file may have trailing commas", () => {
	const path = file("commas.json", '{"prefix": [{"path": "a,]",},], "upcase": true,\n}');
	expect(readConfigFiles([path])).toEqual([{ prefix: [{ path: "a,]" }], upcase: true }]);
});

test.each([
	[{ command: ["uwsgi", "--master"] }, "SIGINT"],
	[{ command: ["exec /opt/venv/bin/uwsgi --ini app.ini"] }, "SIGINT"],
	[{ command: ["uwsgi_python311", "app.ini"] }, "SIGINT"],
	[{ command: ["uwsgi", "--die-on-term"], kill_signal: "SIGTERM" }, "SIGTERM"],
	[{ command: ["/opt/uwsgi/gunicorn", "uwsgi"] }, "SIGTERM"],
	[{ command: ["uwsgi_exporter"] }, "SIGTERM"],
])("the command %j is stopped with %s", (exec, signal) => {
	expect(decide({ prefix: [{ path: "a" }], exec }).command?.killSignal).toBe(signal);
});
