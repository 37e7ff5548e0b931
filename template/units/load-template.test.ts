import { expect, it } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import { loadConfigText, type TemplateConfig } from "../config/index.ts";
import { sectionText } from "../haproxy/index.ts";
import type { Pacer } from "../runner/index.ts";
import { loadTemplate } from "./load-template.ts";

const section = sectionText({ backend: "api", service: "api", slots: 0, options: "", servers: [] });
const withHostName = `${section}\n\tserver db db.test:80 weight 1 init-addr last,libc,none`;

async function render(engine: string, contents: string, lines: string) {
	const [config] = loadConfigText(JSON.stringify({ template: { contents, engine } }), "c.json").templates;
	const template = await loadTemplate(config as TemplateConfig, {
		environment: {},
		nowMs: () => 0,
		log: silentLogger,
		compat: false,
		haproxyServers: () => ({ id: "servers" }) as never,
	});
	const pacer = { isSliceOver: () => false } as Pacer;
	return (await template.execute(() => ({ value: lines }) as never, pacer)).result;
}

it.each([
	["go", 'backend api\n{{ haproxyServers "api" }}', section],
	["go", 'backend api\n{{ haproxyServers "api" -}}\n', withHostName],
	["go", 'backend api\n{{ haproxyServers "api" }}\n', section],
	["handlebars", 'backend api\n{{haproxyServers "api"}}', section],
])("the %s template %j ends with one newline", async (engine, contents, lines) => {
	expect(await render(engine, contents, lines)).toEqual({ text: `backend api\n${lines}\n` });
});

it("adds no newline to another last text", async () => {
	expect(await render("go", "a", section)).toEqual({ text: "a" });
	expect(await render("go", '{{ haproxyServers "api" }}\na', section)).toEqual({ text: `${section}\na` });
});
