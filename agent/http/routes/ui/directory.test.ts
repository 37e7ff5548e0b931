import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { agent, closeAgents } from "../../testing/test-agent.ts";
import { renderPage } from "./page.ts";

const users = { primaryDatacenter: "dc0" };
let parent: string;
let dir: string;

beforeAll(() => {
	parent = mkdtempSync(join(tmpdir(), "ui-folder-"));
	dir = join(parent, "ui");
	mkdirSync(join(dir, "assets"), { recursive: true });
	writeFileSync(join(dir, "index.html"), '<script src="{{.ContentPath}}assets/a.js"></script>{{jsonEncode .}}');
	writeFileSync(join(dir, "assets/a.js"), "{{.ContentPath}}");
	writeFileSync(join(parent, "secret"), "secret");
	symlinkSync(join(parent, "secret"), join(dir, "link"));
});
afterAll(() => rmSync(parent, { recursive: true }));
afterEach(closeAgents);

describe("a user-supplied directory", () => {
	it("is served with index.html for all other paths", async () => {
		const { base } = await agent({}, { ui: { dir, contentPath: "/my/", custom: users } });
		const script = await fetch(`${base}/my/assets/a.js`);
		expect(script.headers.get("content-type")).toBe("text/javascript; charset=utf-8");
		expect(await script.text()).toBe("{{.ContentPath}}");
		for (const path of ["", "index.html", "dc1/services/a.b", "assets", "link", "..%2Fsecret"]) {
			const text = await (await fetch(`${base}/my/${path}`)).text();
			expect(text, path).toContain('<script src="/my/assets/a.js"></script>');
			expect(text).toContain('"PrimaryDatacenter": "dc0"');
		}
	});

	it("that has no page is reported", async () => {
		const { base } = await agent({}, { ui: { dir: join(dir, "assets"), contentPath: "/ui/", custom: users } });
		expect((await fetch(`${base}/ui/`)).status).toBe(500);
	});
});

it.each([
	["{{if .On}}a{{if .Off}}b{{end}}c{{end}}d", "acd"],
	["{{ range .List }}<{{.}}>{{ end }}", "<x><y>"],
	["{{range .None}}a{{end}}{{.None}}", ""],
	["{{other thing}} {{", "{{other thing}} {{"],
])("renders %s", (html, expected) => {
	expect(renderPage(html, { On: true, Off: false, List: ["x", "y"] })).toBe(expected);
});
