import { readdirSync } from "node:fs";
import { join } from "node:path";
import { structuredPatch } from "diff";
import { expect, test } from "vitest";
import { builtIns } from "../../balancer/proxy/built-in.ts";
import { dir, fileOf, inputOf, type Kind, kindsFor, labelled, rendered } from "./golden-files.ts";

// A file in golden/ begins with labels and flags. `npm run golden` writes the rest: how the balancer's files differ
// from those in plain.txt.

const plainTexts: Partial<Record<Kind, string>> = {};

function difference(plain: string, text: string): string {
	const { hunks } = structuredPatch("", "", plain, text, "", "", { context: 2 });
	return (
		hunks.map(({ lines }) => `${lines.map((line) => line.trimEnd()).join("\n")}\n`).join("...\n") || "no difference\n"
	);
}

test.each(readdirSync(dir))("%s", async (name) => {
	const lines = inputOf(name);
	const parts = [`${lines.join("\n")}\n`];
	for (const kind of kindsFor(lines)) {
		const { text, map, problems } = await rendered(lines, kind);
		plainTexts[kind] ??= (await rendered(inputOf("plain.txt"), kind)).text;
		const closed = problems.map((problem) => `closed: ${problem}\n`).join("");
		if (kind === "haproxy") parts.push(`=== routes.map\n${map}`);
		if (name === "plain.txt") parts.push(`=== ${builtIns[kind].file}\n${text}`);
		else
			parts.push(`=== ${builtIns[kind].file}, compared with plain.txt\n${closed}${difference(plainTexts[kind], text)}`);
	}
	await expect(parts.join("\n")).toMatchFileSnapshot(join(dir, name));
});

test("a route whose users have not reached the template denies every request", async () => {
	const { text } = await rendered(["ROUTE=shop.example.com", "ROUTE_AUTH=unread"], "haproxy");
	expect(/^backend route_1.*\n(?:\t.*\n)+/m.exec(text)?.[0]).toContain("\thttp-request deny deny_status 503\n");
});

test.each(labelled)("ROUTE_$label has a golden file", ({ key, label = "" }) => {
	expect(inputOf(fileOf(key)).join("\n")).toContain(`ROUTE_${label.replace("*", "")}`);
});
