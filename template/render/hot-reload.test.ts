import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { createLogger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { loadConfig, parseCommandLine, type TemplateConfig } from "../config/index.ts";
import { watchSources } from "./hot-reload.ts";
import { replaceableTemplate } from "./replaceable.ts";
import { readSourceText } from "./source-text.ts";

it("finds an edit between the first reading of a template and the start of the watch", async () => {
	const dir = mkdtempSync(join(tmpdir(), "disco-reload-"));
	onTestFinished(() => rmSync(dir, { recursive: true }));
	const source = join(dir, "in");
	const [config] = loadConfig(parseCommandLine(["-template", `${source}:${dir}/out`]), {}).templates;
	const load = async () => ({ name: source, text: readSourceText(source), execute: () => expect.unreachable() });
	writeFileSync(source, "old");
	const one = replaceableTemplate(await load(), config as TemplateConfig);
	writeFileSync(source, "new");
	await new Promise<void>((reloaded) => {
		const watch = watchSources([one], load, reloaded, createLogger({ level: "error", clock: nodeClock, write() {} }));
		onTestFinished(() => watch.close());
	});
	expect(one.template.text).toBe("new");
});

it("follows a template whose directory has been replaced", async () => {
	const dir = mkdtempSync(join(tmpdir(), "disco-reload-"));
	onTestFinished(() => rmSync(dir, { recursive: true }));
	const source = join(dir, "current/in");
	const release = (name: string) => {
		mkdirSync(join(dir, name));
		writeFileSync(join(dir, name, "in"), name);
	};
	release("current");
	const [config] = loadConfig(parseCommandLine(["-template", `${source}:${dir}/out`]), {}).templates;
	let loads = 0;
	const load = async () => {
		loads++;
		return { name: source, text: readSourceText(source), execute: () => expect.unreachable() };
	};
	const one = replaceableTemplate(await load(), config as TemplateConfig);
	const watch = watchSources([one], load, () => {}, createLogger({ level: "error", clock: nodeClock, write() {} }));
	onTestFinished(() => watch.close());
	// The second load shows that the watch has started.
	await expect.poll(() => loads, { timeout: 10_000 }).toBe(2);

	release("next");
	renameSync(join(dir, "current"), join(dir, "previous"));
	renameSync(join(dir, "next"), join(dir, "current"));
	await expect.poll(() => one.template.text, { timeout: 10_000 }).toBe("next");
}, 25_000);
