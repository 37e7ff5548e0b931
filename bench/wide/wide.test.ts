import { expect, it } from "vitest";
import { checkKinds } from "../../agent/registration/index.ts";
import type { CommandEntry } from "../../cli/command.ts";
import { commands } from "../../cli/command-line.ts";
import { createFunctions, type FunctionContext, preloadFunctions } from "../../template/functions/index.ts";
import { builtins } from "../../template/gotmpl/index.ts";
import { measuredKinds } from "./checks.ts";
import { commandRows, commandsWithoutRow } from "./commands.ts";
import { functionRows, functionsWithoutRow } from "./functions.ts";
import { resultTable } from "./results.ts";

it("has a row or a reason for each function whose signature allows a collection", async () => {
	await preloadFunctions("sprig_ nomadVar");
	const functions = new Map([...builtins, ...createFunctions({} as FunctionContext, [])]);
	const excused = Object.values(functionsWithoutRow).flatMap((names) => names.split(/\s+/));
	// Several names can stand for one function, such as `sprig_uniq` and `sprig_mustUniq`.
	const measured = new Set(functionRows.map(({ name }) => functions.get(name.replace(/ .*/, ""))));

	const needingReason = [...functions].filter(
		([, call]) =>
			!measured.has(call) &&
			(call.type.variadic ||
				[...call.type.parameters, call.type.result].some(({ kind }) => /slice|map|chan|interface/.test(kind))),
	);
	expect(excused.sort()).toEqual(needingReason.map(([name]) => name).sort());
});

/** Returns the full names of all commands that do something themselves. */
async function commandNames(entries: Readonly<Record<string, CommandEntry>>, prefix = ""): Promise<string[]> {
	const names: string[] = [];
	for (const [name, { load }] of Object.entries(entries)) {
		const command = await load();
		if (command.commands === undefined || command.flags !== undefined) names.push(prefix + name);
		names.push(...(await commandNames(command.commands ?? {}, `${prefix}${name} `)));
	}
	return names;
}

it("has a row or a reason for each command", async () => {
	const measured = commandRows.map(({ name }) => name.replaceAll(/^disco | -.*/g, ""));
	const excused = Object.values(commandsWithoutRow).flatMap((names) => names.trim().split(/,\s+/));

	expect([...new Set(measured), ...excused].sort()).toEqual((await commandNames(commands)).sort());
});

it("has a row or a reason for each kind of check", () => {
	expect(Object.keys(measuredKinds).sort()).toEqual(Object.keys(checkKinds).sort());
});

it("prints the worst rows first, and does not divide by noise", () => {
	const result = (name: string, usualMs: number, largeMs: number, peerLargeMs?: number) => ({
		row: { name, data: { size: 10 } },
		...{ usualMs, largeMs, peerLargeMs, peerUsualMs: undefined },
	});
	const { rows } = resultTable([result("noise", 0, 30, 1), result("slow", 50, 500, 100), result("square", 50, 5_000)]);

	expect(rows.map(([name, , , , growth, , , ratio, goals]) => [name, growth, ratio, goals])).toEqual([
		["square", "100", "", "missed"],
		["slow", "10", "5", "missed"],
		["noise", "1.5", "1.5", "met"],
	]);
});
