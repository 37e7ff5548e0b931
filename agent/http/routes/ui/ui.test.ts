import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { brotliCompressSync, gzipSync } from "node:zlib";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { agent, closeAgents } from "../../testing/test-agent.ts";

let dir: string;

beforeAll(() => {
	dir = mkdtempSync(join(tmpdir(), "ui-"));
	mkdirSync(join(dir, "assets"));
	const page = '<base href="{{base}}"><meta content="{{settings}}"><script src="{{assets}}main-1.js"></script>';
	writeFileSync(join(dir, "index.html"), page);
	writeFileSync(join(dir, "assets/main-1.js"), "script");
	writeFileSync(join(dir, "assets/main-1.js.gz"), gzipSync("script"));
	writeFileSync(join(dir, "assets/main-1.js.br"), brotliCompressSync("script"));
});
afterAll(() => rmSync(dir, { recursive: true }));
afterEach(closeAgents);

const start = (contentPath = "/ui/", compat = false) => agent({ compat }, { ui: { dir, contentPath } });

describe("the web UI", () => {
	it.each([
		["/ui/", "../"],
		["/ui/dc1/services/a.js?filter=x/y", "../../../"],
		["/ui/dc1/services/a%2Fb", "../../../"],
	])("answers %s with the page, whose links start at %s", async (path, base) => {
		const response = await fetch(`${(await start()).base}${path}`);
		expect(response.headers.get("content-security-policy")).toContain(
			"default-src 'none'; script-src 'self'; style-src 'self'",
		);
		expect(response.headers.get("cache-control")).toBe("no-cache");
		const html = await response.text();
		expect(html).toContain(`<base href="${base}">`);
		expect(html).toContain("&quot;datacenter&quot;:&quot;dc1&quot;");
		expect(html).toContain('src="ui/assets/main-1.js"');
	});

	it("serves its files compressed and plain, but no others", async () => {
		const { base } = await start();
		for (const [accepted, coding] of [
			["gzip, deflate, br", "br"],
			["gzip, br;q=0", "gzip"],
		] as const) {
			const compressed = await fetch(`${base}/ui/assets/main-1.js`, { headers: { "Accept-Encoding": accepted } });
			expect(compressed.headers.get("content-encoding")).toBe(coding);
			expect(compressed.headers.get("cache-control")).toContain("immutable");
			expect(await compressed.text()).toBe("script");
		}

		const plain = await fetch(`${base}/ui/assets/main-1.js`, { headers: { "Accept-Encoding": "identity" } });
		expect(plain.headers.get("content-encoding")).toBeNull();
		expect(await plain.text()).toBe("script");
		expect((await fetch(`${base}/ui/assets/..%2Findex.html`)).status).toBe(404);
	});

	it("redirects / relatively, and as Consul does with -compat", async () => {
		const location = async (base: string) => (await fetch(`${base}/`, { redirect: "manual" })).headers.get("location");
		expect(await location((await start()).base)).toBe("ui/");
		expect(await location((await start("/ui/", true)).base)).toBe("/ui/");
		expect(await location((await start("/tools/disco/")).base)).toBe("tools/disco/");
	});

	it("redirects its path without the slash relatively, so that the prefix of a proxy stays", async () => {
		const location = async (url: string) => (await fetch(url, { redirect: "manual" })).headers.get("location");
		expect(await location(`${(await start()).base}/ui?a=b`)).toBe("./ui/?a=b");
		expect(await location(`${(await start("/tools/disco/")).base}/tools/disco`)).toBe("./disco/");
		expect(await location(`${(await start("/ui/", true)).base}/ui`)).toBe("/ui/");
	});

	it("can be at the root", async () => {
		const { base } = await start("/");
		expect(await (await fetch(`${base}/dc1/nodes`)).text()).toContain('<base href="../">');
		expect(await (await fetch(`${base}/`)).text()).toContain('<base href="./">');
		expect((await fetch(`${base}/v1/none`)).status).toBe(404);
		expect((await fetch(`${base}/v1/catalog/nodes`)).headers.get("content-type")).toBe("application/json");
	});

	it.each([
		["", {}, {}],
		["ui_config.read_only", {}, { isReadOnly: true }],
		["http_config.allow_write_http_from", { allowWriteFrom: ["10.0.0.0/8"] }, {}],
		["", { allowWriteFrom: ["127.0.0.0/8"] }, {}],
	])("says that %s makes the pages read-only", async (setting, config, ui) => {
		const { base } = await agent(config, { ui: { dir, contentPath: "/ui/", ...ui } });
		const html = await (await fetch(`${base}/ui/`)).text();
		expect(/readOnly&quot;:&quot;(.*?)&quot;/.exec(html)?.[1]).toMatch(setting === "" ? /^$/ : new RegExp(setting));
	});

	it("does not exist unless it is switched on", async () => {
		expect((await fetch(`${(await agent()).base}/ui/`)).status).toBe(404);
	});
});
