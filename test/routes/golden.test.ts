import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { structuredPatch } from "diff";
import { expect, onTestFinished, test } from "vitest";
import { allOptions, worksWithNginx } from "../../template/balancer/options/list.ts";
import { builtIns } from "../../template/balancer/proxy/built-in.ts";
import { newHost } from "../support/addresses.ts";
import { haproxyPrograms } from "../support/balancer.ts";
import { outcome } from "../support/programs.ts";
import { renderGolden } from "./golden-render.ts";
import { newDir } from "./support.ts";

// A file in golden/ begins with labels and flags. `npm run golden` writes the rest: how the balancer's files differ
// from those in plain.txt.

const dir = join(import.meta.dirname, "golden");
const inputOf = (name: string) => (readFileSync(join(dir, name), "utf8").split("\n\n")[0] ?? "").trim().split("\n");
const labelled = allOptions.filter(({ label }) => label !== undefined);
const fileOf = (key: string) => `${key.replaceAll(/[A-Z]/g, "-$&").toLowerCase()}.txt`;
type Kind = keyof typeof builtIns;

function rendered(lines: readonly string[], kind: Kind) {
	const { path, remove } = newDir();
	onTestFinished(remove);
	return renderGolden(lines, kind, path);
}

/** Renders the files, which every supported program must accept without a warning. */
async function renderAndCheck(lines: readonly string[], kind: Kind) {
	const result = await rendered(lines, kind);
	// nginx opens its ports during a check.
	writeFileSync(result.file, readFileSync(result.file, "utf8").replaceAll("listen 0.0.0.0", `listen ${newHost()}`));
	const hasLink = lines.includes("-link-port=8303");
	const haproxies = haproxyPrograms().filter((program) => !hasLink || program.includes("haproxy-3"));
	for (const program of kind === "nginx" ? ["nginx"] : haproxies) {
		const { exitCode, stderr } = await outcome(program, builtIns[kind].check(program, result.file).slice(1));
		expect({ exitCode, warnings: stderr.match(/.*\[(?:WARNING|warn)\].*/g) }, `${program}: ${stderr}`).toEqual({
			exitCode: 0,
			warnings: null,
		});
	}
	return result;
}

function difference(plain: string, text: string): string {
	const { hunks } = structuredPatch("", "", plain, text, "", "", { context: 2 });
	return (
		hunks.map(({ lines }) => `${lines.map((line) => line.trimEnd()).join("\n")}\n`).join("...\n") || "no difference\n"
	);
}

test.each(readdirSync(dir))("%s", async (name) => {
	const lines = inputOf(name);
	const parts = [`${lines.join("\n")}\n`];
	for (const kind of ["haproxy", "nginx"] as const) {
		if (kind === "nginx" && lines.some((line) => line === "-by-name" || line === "-http3")) continue;
		const { text, map, problems } = await renderAndCheck(lines, kind);
		const plain = await rendered(inputOf("plain.txt"), kind);
		const closed = problems.map((problem) => `closed: ${problem}\n`).join("");
		if (kind === "haproxy") parts.push(`=== routes.map\n${map}`);
		if (name === "plain.txt") parts.push(`=== ${builtIns[kind].file}\n${text}`);
		else parts.push(`=== ${builtIns[kind].file}, compared with plain.txt\n${closed}${difference(plain.text, text)}`);
	}
	await expect(parts.join("\n")).toMatchFileSnapshot(join(dir, name));
});

test.each(labelled)("ROUTE_$label has a golden file", ({ key, label = "" }) => {
	expect(inputOf(fileOf(key)).join("\n")).toContain(`ROUTE_${label.replace("*", "")}`);
});

test.each(["haproxy", "nginx"] as const)("%s accepts all options together", async (kind) => {
	const options = labelled.filter((option) => kind === "haproxy" || (worksWithNginx(option) && !option.needs));
	const others = kind === "haproxy" ? ["tcp-and-tls.txt", "by-name.txt", "http3.txt"] : [];
	const lines = [...others, "settings.txt", ...options.map(({ key }) => fileOf(key))].flatMap(inputOf);
	expect((await renderAndCheck([...lines, "ROUTE=shop.internal"], kind)).problems).toEqual([]);
});
