import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { newHost } from "../support/addresses.ts";
import { type Background, background, eventually, whileRunning } from "../support/programs.ts";
import { useDir } from "./directory.ts";

/** Tests templates with keys from a real etcd instead of an agent (`-source etcd=...`). */
const { path, file, content, shows, run, daemon } = useDir();
const host = newHost();
const source = `etcd=${host}:2379`;

const base64 = (text: string) => Buffer.from(text).toString("base64");
async function etcd(method: string, body: object): Promise<void> {
	const response = await fetch(`http://${host}:2379/v3/${method}`, { method: "POST", body: JSON.stringify(body) });
	expect(response.status, await response.text()).toBe(200);
}
const put = (key: string, value: string) => etcd("kv/put", { key: base64(key), value: base64(value) });
const remove = (key: string) => etcd("kv/deleterange", { key: base64(key) });
const removeAll = () => etcd("kv/deleterange", { key: base64("\0"), range_end: base64("\0") });

describe("keys of etcd", () => {
	let server: Background;
	const start = async (dir: string) => {
		const url = `http://${host}:2379`;
		const peer = `http://${host}:2380`;
		server = background("etcd", [
			...["--data-dir", dir, "--listen-client-urls", url, "--advertise-client-urls", url],
			...["--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", `default=${peer}`],
			"--logger=zap",
		]);
		await whileRunning([server], "etcd is healthy", async () => (await fetch(`${url}/health`)).ok);
	};
	const data = mkdtempSync(join(tmpdir(), "disco-template-etcd-"));
	beforeAll(() => start(data));
	afterAll(async () => {
		await server.stop("SIGKILL");
		rmSync(data, { recursive: true, force: true });
	});
	afterEach(removeAll);

	const once = (text: string, ...more: readonly string[]) => {
		file("t.ctmpl", text);
		return run("-source", source, "-once", "-dry", ...more, "-template", `${path("t.ctmpl")}:${path("out")}`);
	};

	test("key, ls and tree read keys with and without a leading slash, in order", async () => {
		await put("/app/name", "shop");
		await put("/app/b/deep", "2");
		await put("app/a", "é");
		await put("application", "another");

		const { stdout, stderr } = await once(
			`{{ key "app/name" }} {{ key "/app/a" }} {{ keyOrDefault "app/none" "none" }} {{ keyExists "app/a" }}
{{ range ls "app" }}{{ .Key }}={{ .Value }};{{ end }}
{{ range tree "app" }}{{ .Key }}={{ .Value }};{{ end }}
{{ range ls "app/" }}{{ .Key }}@{{ .Path }};{{ end }}`,
		);

		expect(stderr).toBe("");
		expect(stdout.split("\n").slice(1)).toEqual([
			"shop é none true",
			// As with an agent, the prefix is a plain string and not a directory.
			"a=é;name=shop;lication=another;",
			"a=é;b/deep=2;name=shop;lication=another;",
			"a@app/a;name@app/name;",
		]);
	});

	test("changes, new keys, removals and expired leases reach the file", async () => {
		await put("/hosts/a", "1");
		file("t", '{{ range ls "hosts" }}{{ .Key }}={{ .Value }};{{ end }}{{ key "go" }}');
		// This runs in parallel with the other steps, so that its timeout can be long enough for a busy machine.
		const waiting = once('{{ key "never" }}', "-timeout", "3s");
		daemon("-source", source, "-template", `${path("t")}:${path("out")}`);
		await put("/go", "!");
		await shows("out", "a=1;!");
		await put("/hosts/a", "2");
		await shows("out", "a=2;!");
		await put("hosts/b", "3");
		await shows("out", "a=2;b=3;!");
		await remove("/hosts/a");
		await shows("out", "b=3;!");

		// Attach the lease only after the key has reached the file, because the lease could otherwise expire first.
		await put("/hosts/c", "4");
		await shows("out", "b=3;c=4;!");

		const lease = "7587";
		await etcd("lease/grant", { ID: lease, TTL: "1" });
		await etcd("kv/put", { key: base64("/hosts/c"), value: base64("4"), lease });
		await shows("out", "b=3;!");
		expect(await waiting).toMatchObject({
			exitCode: 3,
			stderr: expect.stringContaining("kv.block(never): does not exist"),
		});
	});

	test("continues after a revision was compacted, and after etcd was away", async () => {
		await put("/x", "1");
		file("t", '{{ key "x" }}');
		daemon("-source", source, "-template", `${path("t")}:${path("out")}`);
		await shows("out", "1");
		await server.stop("SIGKILL");
		await start(data);

		const response = await fetch(`http://${host}:2379/v3/kv/put`, {
			method: "POST",
			body: JSON.stringify({ key: base64("/x"), value: base64("2") }),
		});
		const { header } = (await response.json()) as { readonly header: { readonly revision: string } };
		await etcd("kv/compaction", { revision: header.revision });
		await shows("out", "2");
		await put("/x", "3");
		await shows("out", "3");
	});

	test("the keys in a group are from the same moment", async () => {
		await put("/pair/a", "1");
		await put("/pair/b", "1");
		file(
			"c.hcl",
			`source = "${source}"
			group "pair" {
				template { contents = "{{ key \\"pair/a\\" }}" destination = "${path("a")}" }
				template { contents = "{{ key \\"pair/b\\" }}" destination = "${path("b")}" }
				command = "echo $(cat ${path("a")}) $(cat ${path("b")}) >> ${path("pairs")}"
			}`,
		);
		daemon("-config", path("c.hcl"));
		await shows("pairs", "1 1\n");

		for (let round = 2; round <= 20; round++) {
			const value = base64(String(round));
			const puts = ["/pair/a", "/pair/b"].map((key) => ({ request_put: { key: base64(key), value } }));
			await etcd("kv/txn", { success: puts });
		}

		await eventually("the last pair", () => content("pairs")?.endsWith("20 20\n") === true);
		for (const line of content("pairs")?.trim().split("\n") ?? []) expect(line).toMatch(/^(\d+) \1$/);
	});

	test.each([
		['{{ range service "web" }}x{{ end }}', "the etcd source supports only keys, not services; use key, ls, tree"],
		["{{ range services }}x{{ end }}", "the etcd source supports only keys, not services and nodes"],
		['{{ key "a@dc2" }}', 'the etcd source supports only keys, not datacenter "dc2"'],
	])("%s ends with 14 and says why", async (text, reason) => {
		const { exitCode, stderr } = await once(text);
		expect(exitCode).toBe(14);
		expect(stderr).toContain(reason);
	});

	test("etcd 3.4 with a configuration file: the message names the option", async () => {
		const other = newHost();
		const urls = (port: number) => `http://${other}:${port}`;
		const settings = {
			"data-dir": path("other"),
			"listen-client-urls": urls(2379),
			"advertise-client-urls": urls(2379),
			"listen-peer-urls": urls(2380),
			"initial-advertise-peer-urls": urls(2380),
			"initial-cluster": `default=${urls(2380)}`,
		};

		file("etcd.json", JSON.stringify(settings));
		file("t.ctmpl", '{{ key "a" }}');
		const args = ["-source", `etcd=${other}:2379`, "-once", "-consul-retry-attempts=1", "-template"];
		const unreachable = await run(...args, `${path("t.ctmpl")}:${path("out")}`);
		expect(unreachable).toMatchObject({ exitCode: 14, stderr: expect.stringContaining("is etcd running there?") });

		const configured = background("etcd", ["--config-file", path("etcd.json")]);
		try {
			await eventually("etcd", async () => (await fetch(`${urls(2379)}/health`)).ok);
			const { exitCode, stderr } = await run(...args, `${path("t.ctmpl")}:${path("out")}`);
			expect(exitCode).toBe(14);
			expect(stderr).toContain("requires enable-grpc-gateway: true in its configuration file");
			expect(stderr.trim().split("\n")).toHaveLength(1);
		} finally {
			await configured.stop("SIGKILL");
		}
	});

	test("refuses unknown sources", async () => {
		const unknown = await run("-source", "zookeeper=x", "-once", "-dry");
		expect(unknown).toMatchObject({ exitCode: 15, stderr: expect.stringContaining("expected etcd=HOST:PORT") });
	});
});
