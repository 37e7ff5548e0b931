// Reads the list of files whose refusals protect data, access or a running site.
import { readdirSync, readFileSync } from "node:fs";

export interface Guard {
	/** One sentence that says what the file protects for a user. */
	readonly protects: string;
	/** The test files that must notice it. The default is the test next to the file. */
	readonly tests?: readonly string[];
	/** Why no test notices a mutant of a condition, by the condition's code as `npm run mutate` prints it. */
	readonly survivors?: Readonly<Record<string, string>>;
}

const dir = "test/mutation/guards";

export function readGuards(): ReadonlyMap<string, Guard> {
	const lists = readdirSync(dir).map((name) => JSON.parse(readFileSync(`${dir}/${name}`, "utf8")) as object);
	return new Map(lists.flatMap((list) => Object.entries(list) as [string, Guard][]));
}

export function testsOf(file: string, guard: Guard | undefined): readonly string[] {
	return guard?.tests ?? [file.replace(/\.tsx?$/, ".test.ts")];
}
