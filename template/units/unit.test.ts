import { chmodSync, rmSync, statSync } from "node:fs";
import { expect, it } from "vitest";
import { WrittenFiles } from "../../lib/apply/foreign-files.ts";
import { createLogger, silentLogger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { loadConfigText, type TemplateConfig } from "../config/index.ts";
import { createLeftovers } from "../publish/leftovers.ts";
import { createPacer } from "../runner/index.ts";
import { createRunnerTemplate, type UnitDependencies } from "./unit.ts";

/** Executes a template whose file `out` contains `old`. `write` replaces that with `hush`. */
async function prepare(settings: string, { isSecret = false, dry = false } = {}) {
	const dir = scratchDir({ out: "old" });
	const text = `template { contents = "x" destination = "${dir.path("out")}" ${settings} }`;
	const config = loadConfigText(text, "test").templates[0] as TemplateConfig;
	const used = isSecret
		? [
				{
					kind: "vault.read" as const,
					id: "vault.read(db)",
					secret: ["Data"],
					fetch: () => Promise.reject(new Error("no agent")),
				},
			]
		: [];
	const template = { name: "t", text: "", execute: () => ({ used, missing: [], result: { text: "hush" } }) };

	const lines: string[] = [];
	const print = (line: string) => void lines.push(line);
	const withoutHaproxy: unknown = { haproxy: { attach() {}, driverFor() {}, blockFor() {}, active: [] } };
	const dependencies: Partial<UnitDependencies> = {
		log: createLogger({ level: "info", clock: nodeClock, write: print }),
		variablesFor: () => ({ PATH: process.env["PATH"] ?? "" }),
		dry,
		diff: dry,
		print,
		warnsAboutReadableSecrets: true,
		marksPending: true,
		redactOutput: String,
		written: new WrittenFiles((text: string) => Buffer.from(text), silentLogger),
		leftovers: createLeftovers(() => {}),
		proxy: withoutHaproxy as UnitDependencies["proxy"],
	};

	const members = [{ template, config }];
	const unit = createRunnerTemplate(
		{ group: undefined, members, actions: config, wait: undefined },
		dependencies as UnitDependencies,
	);
	await unit.template.execute(() => undefined, createPacer(nodeClock));
	return { dir, unit, write: () => unit.write("hush", { keepsPlaced: true }), output: () => lines.join("") };
}

it.each(['check = "false {{.Src}}"', "min_bytes = 5", 'min_matches { pattern = "server" count = 1 }'])(
	"%s keeps the old file",
	async (settings) => {
		const { dir, write } = await prepare(settings);

		await expect(write()).rejects.toMatchObject({ code: "CHECK_FAILED" });
		expect([dir.list(), dir.read("out")]).toEqual([["out"], "old"]);
	},
);

it.each([
	["0644", false, true],
	["0644", true, false],
	["0600", false, false],
])("a rejected file with mode %s and secrets (%s) is logged: %s", async (mode, isSecret, isLogged) => {
	const { write, output } = await prepare(`min_bytes = 5 perms = "${mode}"`, { isSecret });

	await expect(write()).rejects.toThrow("min_bytes");
	expect(output().includes("hush")).toBe(isLogged);
});

it.each([true, false])("a dry run writes nothing, and prints no secrets (%s)", async (isSecret) => {
	const { dir, write, output } = await prepare("", { isSecret, dry: true });

	await write();
	expect([dir.read("out"), output().includes("hush")]).toEqual(["old", !isSecret]);
});

it.each([true, false])("the change of a file with secrets (%s) is not reported to the agent", async (isSecret) => {
	const { write } = await prepare('perms = "0644"', { isSecret });

	expect((await write()).change?.().includes("hush")).toBe(!isSecret);
});

it.skipIf(process.platform === "win32").each([
	["", true, 0o640],
	['perms = "0600"', true, 0o600],
	['perms = "0644"', true, 0o644],
	["", false, 0o644],
])("a new file with the settings '%s' and secrets (%s) gets the mode %d", async (settings, isSecret, mode) => {
	const { dir, write, output } = await prepare(settings, { isSecret });
	rmSync(dir.path("out"));

	await write();
	expect([statSync(dir.path("out")).mode & 0o777, output().includes("readable")]).toEqual([mode, false]);
});

it.skipIf(process.platform === "win32")("an existing file with secrets stays readable, with a warning", async () => {
	const { dir, write, output } = await prepare("", { isSecret: true });
	chmodSync(dir.path("out"), 0o644);

	await write();
	expect([statSync(dir.path("out")).mode & 0o777, output().includes("readable")]).toEqual([0o644, true]);
});

it("backs up the old file, marks the change as pending, and rolls it back", async () => {
	const { dir, unit, write } = await prepare('backup = true command = "true" on_fail = "rollback"');

	await write();
	expect([dir.read("out"), dir.read("out.bak")]).toEqual(["hush", "old"]);
	expect(dir.list()).toContain(".out.pending");

	await unit.restore?.();
	expect(dir.read("out")).toBe("old");
});

it.each([
	[true, "hush"],
	[false, "old"],
])("after a second write that keeps the first (%s), a rollback restores %s", async (keepsPlaced, text) => {
	const { dir, unit, write } = await prepare('command = "true" on_fail = "rollback"');

	await write();
	await unit.write("newer", { keepsPlaced });
	await unit.restore?.();
	expect(dir.read("out")).toBe(text);
});
