// Reads test/suites.json, which assigns every test file to a suite.
import { readdirSync, readFileSync } from "node:fs";

/** Test files that one Vitest process runs, in this order. */
export interface Lane {
	readonly name: string;
	readonly workers: number;
	/** Runs the lane in a private Docker engine that has only the base images, or our images, too. */
	readonly engine?: "base" | "images";
	/**
	 * The files, each with what it needs: `root`, programs, and paths that are absolute or begin with `TOOLS/`. A name
	 * with `*` means the files that no other entry names.
	 */
	readonly files: Readonly<Record<string, readonly string[]>>;
}

export interface Suite {
	readonly command: string;
	readonly covers: string;
	/** The stages run one after the other, and the lanes of a stage at the same time. */
	readonly stages: readonly (readonly Lane[])[];
}

export interface Suites {
	readonly suites: Readonly<Record<string, Suite>>;
}

const suitesFile = "test/suites.json";

export function readSuites(): Suites {
	return JSON.parse(readFileSync(suitesFile, "utf8")) as Suites;
}

const generated = new Set(["node_modules", "dist", "coverage"]);

/** Returns all files of the project. Does not use git, so that it also works in an unpacked archive. */
export function projectFiles(dir = ""): readonly string[] {
	return readdirSync(dir || ".", { withFileTypes: true })
		.filter(({ name }) => !name.startsWith(".") && !generated.has(name))
		.flatMap((entry) => (entry.isDirectory() ? projectFiles(`${dir}${entry.name}/`) : [`${dir}${entry.name}`]));
}

export const testFiles = () => projectFiles().filter((path) => /\.(test|spec|sim)\.[cm]?[jt]sx?$/.test(path));

const lanesOf = ({ suites }: Suites) => Object.values(suites).flatMap(({ stages }) => stages.flat());
const entriesOf = (suites: Suites) => lanesOf(suites).flatMap(({ files }) => Object.keys(files));

/** Returns the files of an entry. In `agent/*.test.ts`, the star also matches subdirectories. */
function filesOfEntry(entry: string, suites: Suites, existing: readonly string[]): readonly string[] {
	const [start = "", end] = entry.split("*");
	if (end === undefined) return existing.filter((path) => path === entry);
	const named = new Set(entriesOf(suites));
	return existing.filter((path) => path.startsWith(start) && path.endsWith(end) && !named.has(path));
}

/** Returns the files of a lane with what each needs. */
export function filesOf(lane: Lane, suites: Suites, existing: readonly string[]): Map<string, readonly string[]> {
	return new Map(
		Object.entries(lane.files).flatMap(([entry, needs]) =>
			filesOfEntry(entry, suites, existing).map((path) => [path, needs] as const),
		),
	);
}

/** Returns a line for each test file that is not in exactly one lane, and for each entry without a file. */
export function listingProblems(suites: Suites, existing: readonly string[]): readonly string[] {
	const found = entriesOf(suites).map((entry) => ({ entry, files: filesOfEntry(entry, suites, existing) }));
	const listed = found.flatMap(({ files }) => files);
	const missing = found.filter(({ files }) => files.length === 0).map(({ entry }) => entry);

	return [
		...existing.filter((path) => !listed.includes(path)).map((path) => `${path} is in no suite of ${suitesFile}`),
		...listed.filter((path, at) => listed.indexOf(path) !== at).map((path) => `${path} is twice in ${suitesFile}`),
		...missing.map((entry) => `${suitesFile} names ${entry}, which does not exist`),
	];
}
