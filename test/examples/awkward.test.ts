import { readdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseEnv } from "node:util";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { parse as parseYaml } from "yaml";
import { newHost } from "../support/addresses.ts";
import { haproxyPrograms } from "../support/balancer.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { succeed } from "../support/programs.ts";
import { useDir } from "../template/directory.ts";
import { registerAwkward, texts } from "./awkward-data.ts";

/**
 * Renders every template in examples/ from a catalog full of unusual registrations. The target program must accept the
 * file, and it must contain the service `good`.
 */
const { path, content, run } = useDir();

interface Check {
	/** Text that the file must contain. */
	readonly serves: string;
	/** Fails if the target program would reject the file. */
	readonly accept: (path: string, text: string) => Promise<void> | void;
}

const accepts =
	(program: string, ...args: readonly string[]) =>
	async (path: string) => {
		await succeed(program, [...args, path]);
	};
const haproxy = {
	async accept(path: string, text: string) {
		for (const program of haproxyPrograms()) await succeed(program, ["-c", "-q", "-f", path]);
		// HAProxy 3.3 and later also rejects a frontend and a backend with the same name.
		const names = [...text.matchAll(/^(?:frontend|backend|listen) (\S+)/gm)].map(([, name]) => name);
		expect(new Set(names).size).toBe(names.length);
	},
};
const nginx = { accept: accepts("nginx", "-t", "-q", "-c"), serves: "server 10.9.9.9:80 max_fails=0;" };

/** Checks that the values of app/texts/NAME arrive unchanged, apart from those in `except`. */
function expectTexts(read: (name: string) => unknown, except: readonly string[] = []): void {
	for (const [name, text] of Object.entries(texts)) if (!except.includes(name)) expect(read(name), name).toBe(text);
}

const checks: Readonly<Record<string, Check>> = {
	"haproxy/haproxy.ctmpl": { ...haproxy, serves: "server good 10.9.9.9:80" },
	"haproxy/plain.ctmpl": { ...haproxy, serves: "server good 10.9.9.9:80" },
	"haproxy/haproxy.hbs": { ...haproxy, serves: "server good 10.9.9.9:80" },
	"blue-green/haproxy.ctmpl": { ...haproxy, serves: "server good-web 10.9.9.9:87 weight 100" },
	"etcd/haproxy.ctmpl": { ...haproxy, serves: "server good 10.9.9.9:80" },
	"nginx/nginx.ctmpl": nginx,
	"nginx/nginx.hbs": nginx,
	"nginx-upstreams/upstreams.ctmpl": {
		serves: "upstream api {",
		accept(out) {
			writeFileSync(path("nginx.conf"), `pid nginx.pid; events { } http { access_log off; include "${out}"; }`);
			return accepts("nginx", "-t", "-q", "-p", path(""), "-c")(path("nginx.conf"));
		},
	},
	"layer4/nft.ctmpl": {
		accept: accepts("unshare", "-n", "nft", "-c", "-f"),
		serves: "10.9.9.9 . 80",
	},
	"layer4/iptables.ctmpl": {
		serves: "--to-destination 10.9.9.9:80",
		accept: accepts("unshare", "-n", "iptables-restore", "--test", "--noflush"),
	},
	"f5/as3.json.ctmpl": {
		accept: accepts(process.execPath, "examples/f5/as3-check.mjs"),
		serves: "10.9.9.9",
	},
	"json/services.json.ctmpl": {
		serves: '"service": "good"',
		accept(_path, text) {
			const list = JSON.parse(text) as readonly { readonly service: string; readonly address: string }[];
			expect(list.filter(({ service }) => service === "twice")).toHaveLength(2);
			expect(list.filter(({ service }) => service === "shop.api").map(({ address }) => address)).toEqual(["10.2.0.1"]);
		},
	},
	"prometheus/targets.json.ctmpl": {
		serves: '"10.9.9.9:80"',
		async accept(_path, text) {
			const targets = path("targets.json");
			writeFileSync(targets, text);
			const config = `scrape_configs: [{ job_name: disco, file_sd_configs: [{ files: [${JSON.stringify(targets)}] }] }]`;
			writeFileSync(`${targets}.yaml`, config);
			await succeed("promtool", ["check", "config", `${targets}.yaml`]);
		},
	},
	"yaml/config.yaml.ctmpl": {
		serves: "10.2.0.1:82",
		accept(_path, text) {
			const document = parseYaml(text) as { readonly texts: Readonly<Record<string, unknown>> };
			expectTexts((name) => document.texts[name]);
		},
	},
	"env-file/app.env.ctmpl": {
		serves: "DATABASE_URL=",
		accept(_path, text) {
			const values = parseEnv(text);
			expectTexts((name) => values[`TEXTS_${name.toUpperCase()}`], ["quotes", "return"]);
			expect(values["ADMIN"]).toBeUndefined();
		},
	},
	"ini/app.ini.ctmpl": {
		serves: "[texts]",
		async accept(ini) {
			const read = `import configparser, json, sys
c = configparser.ConfigParser(interpolation=None); c.read(sys.argv[1]); print(json.dumps({s: dict(c[s]) for s in c.sections()}))`;
			const sections = JSON.parse(await succeed("python3", ["-c", read, ini])) as Readonly<
				Record<string, Readonly<Record<string, string>>>
			>;
			expect(Object.keys(sections).sort()).toEqual(["1st", "texts"]);
			expectTexts((name) => sections["texts"]?.[name], ["line", "return", "blanks", "unicode", "quotes"]);
			expect(sections["texts"]?.["line"]).toBe("one [admin] root = yes ADMIN='1'");
		},
	},
};

const templates = readdirSync("examples", { recursive: true, encoding: "utf8" }).filter((name) =>
	/\.(ctmpl|hbs)$/.test(name),
);

describe("awkward registrations and keys", () => {
	let agent: DevAgent;
	beforeAll(async () => {
		agent = await startDevAgent(discoWords, newHost());
		await registerAwkward(agent);
	});
	afterAll(() => agent?.stop());

	test("every template has a check", () => expect(Object.keys(checks).sort()).toEqual([...templates].sort()));

	test("the balancer's file with names is accepted and serves the others", async () => {
		const places = [`-data-dir=${path("data")}`, `-destination=${path("out")}`, `-consul-addr=${agent.address}`];
		await succeed(process.execPath, [
			"dist/disco-template.js",
			"balancer",
			"-names-only",
			"-once",
			"-no-commands",
			...places,
		]);
		expect(content("out")).toContain("server good 10.9.9.9:80");
		expect(content("out")).not.toMatch(/^\s*server second/m);
		await haproxy.accept(path("out"), content("out") ?? "");
	});

	for (const [name, { accept, serves }] of Object.entries(checks)) {
		test(`${name} is accepted and serves the others`, async () => {
			// app.env.ctmpl reads this variable, which build tools also set.
			vi.stubEnv("PREFIX", "app");
			const out = path("out");
			const template = `${resolve(join("examples", name))}:${out}`;
			const { exitCode, stderr } = await run("-once", "-consul-addr", agent.address, "-template", template);
			expect(exitCode, stderr).toBe(0);
			const text = content("out") ?? "";
			expect(text).toContain(serves);
			await accept(out, text);
			expect(text).not.toMatch(/^\s*(server second|upstream another|-A DISCO$)/m);
			const lines = stderr.split("\n").filter((line) => line !== "");
			expect(new Set(lines.map((line) => line.replace(/^\S+ /, ""))).size).toBe(lines.length);
		});
	}
});
