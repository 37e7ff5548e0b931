// Reads test/suites.json, which assigns every test file to a suite.
import { readdirSync, readFileSync } from "node:fs";

/** Test files that share some workers, and start in this order. */
export interface Lane {
	readonly name: string;
	readonly workers: number;
	/** Gives each worker a private Docker engine that has only the base images, or our images, too. */
	readonly engine?: "base" | "images";
	/** Variables that select another peer or version. The lane then repeats files that belong to other lanes. */
	readonly repeatsWith?: Readonly<Record<string, string>>;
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

const generated = new Set(["node_modules", "dist"]);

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

/**
 * Returns a line for each test file that is not in exactly one lane, and for each entry without a file. Lanes that
 * repeat files do not count as their lane.
 */
export function listingProblems(suites: Suites, existing: readonly string[]): readonly string[] {
	const listed = lanesOf(suites)
		.filter(({ repeatsWith }) => repeatsWith === undefined)
		.flatMap((lane) => [...filesOf(lane, suites, existing).keys()]);
	const missing = entriesOf(suites).filter((entry) => filesOfEntry(entry, suites, existing).length === 0);

	return [
		...existing.filter((path) => !listed.includes(path)).map((path) => `${path} is in no suite of ${suitesFile}`),
		...listed.filter((path, at) => listed.indexOf(path) !== at).map((path) => `${path} is twice in ${suitesFile}`),
		...missing.map((entry) => `${suitesFile} names ${entry}, which does not exist`),
	];
}
