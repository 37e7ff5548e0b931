import { expect, it, vi } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import type { TemplateConfig } from "../config/index.ts";
import { goFunc } from "../gotmpl/index.ts";
import { parseBundle } from "./bundle.ts";
import { fixedDir, forEachTemplate } from "./for-each.ts";
import type { Renderer } from "./renderer.ts";

/** Returns a template over a list of names. Its files are only rendered, and never written. */
async function open(destination: string, pipeline = "names") {
	let names: readonly string[] = [];
	const renderer = {
		name: "sites",
		functions: new Map([
			["names", goFunc("func() []string", () => names)],
			["maps", goFunc("func() []map[string]string", () => [new Map()])],
		]),
		// This recorder returns the text itself, and lets errors through.
		recorder: { render: (_: unknown, execute: () => Promise<string>) => execute() },
		render: (name: string) => `text of ${name}`,
	} as unknown as Renderer;
	const warn = vi.fn();
	const pacer = { isSliceOver: vi.fn(() => false), startNextSlice: vi.fn(async () => {}) };
	const config = { destination } as TemplateConfig;
	const template = await forEachTemplate(renderer, config, pipeline, { ...silentLogger, warn });

	const render = async (...elements: string[]) => {
		names = elements;
		return parseBundle((await template.execute(() => undefined, pacer)) as unknown as string);
	};
	return { render, warn, pacer };
}

it.each([
	["/etc/sites/{{ .Name }}.conf", "/etc/sites"],
	["/etc/sites/site-{{ .Name }}/{{ .ID }}", "/etc/sites"],
	["{{ .Name }}/a", "."],
])("all files of %s are in %s", (pattern, dir) => {
	expect(fixedDir(pattern)).toBe(dir);
});

it.each(["/sites/", "sites/", "/"])("renders one file in %s for each current element", async (dir) => {
	const { render } = await open(`${dir}{{ . }}`);
	await render("a", "gone");

	expect(await render("a", "b/c")).toEqual([
		{ member: 0, destination: `${dir}a`, text: "text of a" },
		{ member: 0, destination: `${dir}b/c`, text: "text of b/c" },
	]);
});

it.each(["../passwd", "../sites-old/a", "a/../../b", "..", ".", "", "a/", "a\0b"])(
	"refuses all files if the name %j is not a file in the directory",
	async (name) => {
		const { render } = await open("/sites/{{ . }}");
		await expect(render("good", name)).rejects.toMatchObject({ code: "DESTINATION_INVALID" });
	},
);

it.each(["a", "./a", "b/../a"])("refuses the name %s next to a, because both are one file", async (name) => {
	const { render } = await open("/sites/{{ . }}");
	await expect(render("a", "b", name)).rejects.toMatchObject({ code: "DESTINATION_INVALID" });
});

it.each([
	["a file name", "x".repeat(229)],
	["a file name of two-byte characters", `${"ü".repeat(114)}x`],
	["a path", `${"x/".repeat(1_996)}x`],
])("skips %s that is one byte too long, and warns once", async (_, longest) => {
	const { render, warn } = await open("/sites/{{ . }}");
	for (const _pass of [1, 2]) {
		expect(await render(`${longest}x`, longest)).toMatchObject([{ destination: `/sites/${longest}` }]);
		expect(warn).toHaveBeenCalledOnce();
	}
});

it.each([
	["/sites/{{ .", "names", "TEMPLATE_PARSE", "destination"],
	["/sites/{{ . }}", "unknown", "TEMPLATE_PARSE", "for_each"],
	["/sites/{{ . }}", "true", "TEMPLATE_EXECUTE", "for_each"],
	["/sites/{{ .Misspelled }}", "maps", "TEMPLATE_EXECUTE", "destination"],
])("%s for each of %s fails with %s, instead of yielding other files", async (destination, pipeline, code, field) => {
	const rendering = open(destination, pipeline).then(({ render }) => render("a"));
	const message = expect.stringContaining(`sites: ${field}:`);
	await expect(rendering).rejects.toMatchObject({ code, message, cause: expect.any(Error) });
});

it("pauses for other work when its time slice is over", async () => {
	const { render, pacer } = await open("/sites/{{ . }}");
	pacer.isSliceOver.mockReturnValueOnce(true);

	await render("a", "b", "c");
	expect(pacer.startNextSlice).toHaveBeenCalledOnce();
});
