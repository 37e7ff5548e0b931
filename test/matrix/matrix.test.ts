import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { newHost } from "../support/addresses.ts";
import { consulAt, consulProgram, type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { outcome } from "../support/programs.ts";
import { consulCommandRows } from "./consul-command.ts";
import { consulTemplateRows } from "./consul-template.ts";
import { curlRows, elsewhere } from "./foreign.ts";
import { onConsulRows } from "./on-consul.ts";
import { type Elsewhere, type Outcome, type Row, table, type World } from "./row.ts";

// Tests each of our programs with the other reference programs, and with programs from other projects. The results must
// match the table in docs/internals/compatibility.md. DISCO_MATRIX=write updates the table (npm run generate --
// matrix).

const rows: readonly Row[] = [...consulCommandRows, ...consulTemplateRows, ...onConsulRows, ...curlRows];
const document = "docs/internals/compatibility.md";
const marker = "<!-- The table is written by test/matrix (npm run generate -- matrix). -->";
const outcomes = new Map<Row | Elsewhere, Outcome>();

/** Runs a program to completion. A non-zero exit code throws an error that contains the output. */
async function command(agent: DevAgent, program: string, args: readonly string[]): Promise<string> {
	const env = { CONSUL_HTTP_ADDR: agent.address, CONSUL_HTTP_TOKEN: "", NO_COLOR: "1" };
	const { exitCode, stdout, stderr } = await outcome(program, args, { env });
	if (exitCode !== 0) throw new Error(`${args.join(" ")}: exit status ${exitCode}\n${stdout}${stderr}`);
	return stdout;
}

describe("drop-in matrix", () => {
	const root = mkdtempSync(join(tmpdir(), "disco-matrix-"));
	let world: World;
	const begun = new Map<Row, Promise<unknown>>();
	/** Returns undefined if a row works, otherwise the error. */
	const run = (row: Row): Promise<unknown> =>
		row.run(world).then(
			() => undefined,
			(thrown: unknown) => thrown ?? "nothing",
		);
	beforeAll(async () => {
		const [disco, consul] = await Promise.all([
			startDevAgent(discoWords, newHost(), ["-hcl", "disable_remote_exec = false"]),
			consulAt(newHost())(),
		]);
		world = {
			disco,
			consul,
			consulCommand: (agent, ...args) => command(agent, consulProgram(), args),
			discoCommand: (agent, ...args) => command(agent, process.execPath, ["dist/disco.js", ...args]),
			dir: () => mkdtempSync(join(root, "row-")),
		};
		for (const row of rows) if (row.waits === true) begun.set(row, run(row));
	});
	afterAll(async () => {
		await Promise.all([world?.disco.stop(), world?.consul.stop()]);
		rmSync(root, { recursive: true, force: true });
	});

	test.each(rows.map((row) => [`${row.ours}, ${row.theirs}: ${row.what}`, row] as const))("%s", async (_, row) => {
		outcomes.set(row, "FAILS: it did not end");
		const error = await (begun.get(row) ?? run(row));
		begun.delete(row);
		if (row.differs === undefined) {
			outcomes.set(row, error === undefined ? "works" : "FAILS: see its test");
			if (error !== undefined) throw error;
		} else {
			outcomes.set(row, error === undefined ? "works" : `differs: ${row.differs}`);
			// If this difference no longer exists, the table must say so.
			expect(error).toBeDefined();
		}
	});

	test.each(elsewhere.map((row) => [`${row.ours}, ${row.theirs}: ${row.what}`, row] as const))("%s", (_, row) => {
		outcomes.set(row, "FAILS: no such test");
		const text = readFileSync(row.file, "utf8");
		expect(text.replaceAll(/\(\s+"/g, '("').includes(`("${row.test}`), `${row.file} has "${row.test}"`).toBe(true);
		outcomes.set(row, "works");
	});

	test(`${document} says what came out`, () => {
		const all = [...rows, ...elsewhere].map((row) => ({ row, outcome: outcomes.get(row) ?? "FAILS: not run" }));
		const text = table(all);
		console.log(text);
		const before = existsSync(document) ? readFileSync(document, "utf8") : "";
		const [intro = "", , outro = ""] = before.split(marker);
		const written = `${intro}${marker}\n\n${text}\n\n${marker}${outro}`;
		if (process.env["DISCO_MATRIX"] === "write") writeFileSync(document, written);
		expect(
			before === written || process.env["DISCO_MATRIX"] === "write",
			"npm run generate -- matrix writes the table",
		).toBe(true);
	});
});
