import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { eventually } from "../support/programs.ts";
import { useDir } from "./directory.ts";

/** Tests the features for template authors: hot reload, recording data, and tests with recorded data. */
const host = newHost();
const { path, file, content, shows, run, daemon } = useDir();

describe("working on templates", () => {
	let agent: DevAgent;
	let at: readonly string[];
	beforeAll(async () => {
		agent = await startDevAgent(discoWords, host);
		at = ["-consul-addr", agent.address];
		await agent.client.kv.put("reload/a", "A");
		await agent.client.kv.put("reload/b", "B");
	});
	afterAll(() => agent.stop());

	test("-watch-templates uses a correct new text, and ignores broken, empty and refused ones", async () => {
		file("t", '1 good {{ key "reload/a" }}');
		const started = daemon(
			...[...at, "-watch-templates", "-template", `${path("t")}:${path("out")}`],
			...["-check", "grep -q good {{.Src}}"],
		);
		await shows("out", "1 good A");
		file("t", '2 good {{ key "reload/b" }}');
		await shows("out", "2 good B");

		for (const [text, reason] of [
			["{{ if", "keeping the previous template"],
			["", "is empty; keeping the previous template"],
			['bad {{ key "reload/a" }}', "keeping the old file"],
		] as const) {
			const before = started.output().length;
			file("t", text);
			await eventually(reason, () => started.output().slice(before).includes(reason));
			expect(content("out")).toBe("2 good B");
		}

		// Like an editor, write another file and rename it.
		writeFileSync(path("t.new"), '3 good {{ key "reload/a" }}');
		renameSync(path("t.new"), path("t"));
		await shows("out", "3 good A");
	});

	test("a template that was broken at the start works after a correction, and a changed Handlebars partial is used", async () => {
		file("broken", "{{ nope }}");
		file("part.hbs", "one");
		file("page.hbs", '{{> part}} {{key "reload/a"}}');
		daemon(
			...[...at, "-watch-templates", "-template", `${path("broken")}:${path("alive")}`],
			...["-template", `${path("page.hbs")}:${path("page")}`],
		);
		await shows("page", "one A");
		file("part.hbs", "two");
		await shows("page", "two A");
		file("broken", '{{ key "reload/b" }}');
		await shows("alive", "B");
	});

	test("shared parts in both languages are also reloaded, and report where data is missing", async () => {
		mkdirSync(path("parts"));
		file(
			"parts/head.tpl",
			'{{ define "head" }}head {{ . }}{{ end }}\n{{ define "late" }}{{ key "reload/late" }}{{ end }}',
		);
		file("parts/foot.hbs", "foot {{x}}");
		file("t", '{{ template "head" (key "reload/a") }}');
		file("u", '{{ template "late" }}');
		file("v.hbs", '{{> foot x="B"}}');

		const templates = ["t", "u", "v.hbs"].map(
			(name) => `template { source = "${path(name)}" destination = "${path(`${name}.out`)}" }`,
		);
		file("c.hcl", `partials = ["${path("parts")}/*.*"]\n${templates.join("\n")}`);

		const started = daemon(...at, "-watch-templates", "-config", path("c.hcl"));
		await shows("t.out", "head A");
		await shows("v.hbs.out", "foot B");
		await eventually("the place", () =>
			started.output().includes(`${path("parts/head.tpl")}:2:23 waits for kv.block(reload/late): does not exist`),
		);
		file("parts/head.tpl", '{{ define "head" }}{{ end');
		await eventually("refused", () =>
			started.output().includes("head.tpl:1: unclosed action; the action is not closed; add }}; keeping the previous"),
		);
		file("parts/head.tpl", '{{ define "head" }}new {{ . }}{{ end }}{{ define "late" }}now{{ end }}');
		file("parts/foot.hbs", "new {{x}}");
		await shows("t.out", "new A");
		await shows("u.out", "now");
		await shows("v.hbs.out", "new B");
		file("c.hcl", `template { contents = "x" destination = "${path("w")}" partials = ["${path("parts/none.tpl")}"] }`);

		const { exitCode, stderr } = await run("-once", "-config", path("c.hcl"));
		expect({ exitCode, written: content("w") }).toEqual({ exitCode: 14, written: undefined });
		expect(stderr).toContain(`partials: ${path("parts/none.tpl")}: cannot read the file`);
	});

	test("recorded data renders the same text without a server", async () => {
		await agent.client.catalog.register({
			Node: "n1",
			Address: "10.0.0.1",
			Service: { ID: "s", Service: "rec", Port: 80, Tags: ["x"] },
		});
		file(
			"t",
			'{{ range service "rec" }}{{ .Node }} {{ .Port }} {{ .Tags }}{{ end }} {{ range ls "reload" }}{{ .Key }}={{ .Value }} {{ end }}',
		);

		const template = ["-template", `${path("t")}:${path("out")}`];
		const recorded = await run("record", ...at, ...template);
		expect(recorded.exitCode).toBe(0);
		expect(content("out")).toBeUndefined();

		file("data.json", recorded.stdout);
		expect(await run(...at, "-once", ...template)).toMatchObject({ exitCode: 0 });
		file("spec.yaml", "template: t\ndata: data.json\ncases: [{ name: recorded, expect: out }]");
		expect(content("out")).toContain("n1 80 [x] a=A b=B");
		expect(await run("test", path("spec.yaml"))).toMatchObject({
			exitCode: 0,
			stdout: `ok    ${path("spec.yaml")}: recorded\n1 passed, 0 failed\n`,
		});

		file("t", "other");
		expect(await run("test", path("spec.yaml"))).toMatchObject({ exitCode: 1 });
		expect(await run("test")).toMatchObject({ exitCode: 13 });
	});
});
