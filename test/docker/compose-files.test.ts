import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { parseContainer } from "../../registrator/docker/container.ts";
import { createSourceReader, type Declaration, parseSource } from "../../registrator/sources/index.ts";
import { outcome } from "../support/programs.ts";

// The registrator must find the same containers in each file in compose-files/ as in that file's
// `docker compose config` output, which has no variables, extensions or references to other files.

const dir = "test/docker/compose-files";
const variables = { WHERE: "home", EMPTY: "", NUMBER: "07", TRICKY: "a: #b", COMPOSE_PROFILES: "active,x" };
const work = mkdtempSync(join(tmpdir(), "disco-compose-"));
afterAll(() => rmSync(work, { recursive: true }));

async function read(paths: readonly string[], environment: Readonly<Record<string, string>>) {
	const source = parseSource(`compose=${paths.join(":")}`);
	if (source.kind === "docker") throw new Error("not a file");
	return createSourceReader(source, environment)();
}

/** Returns what Docker Compose reads from the files, or its error. */
async function canonical(paths: readonly string[]): Promise<{ readonly text: string } | { readonly refusal: string }> {
	const env = { PATH: process.env["PATH"], HOME: work, ...variables };
	const words = [...Object.entries(env).map(([name, value]) => `${name}=${value}`), "docker-compose"];
	const files = paths.flatMap((path) => ["-f", path]);
	const { exitCode, stdout, stderr } = await outcome("env", ["-i", ...words, ...files, "config", "--format", "json"]);
	return exitCode === 0 ? { text: stdout } : { refusal: stderr };
}

const found = (declarations: readonly Declaration[]) =>
	Object.fromEntries(
		declarations.map((each) => [each.name, "problem" in each ? each.problem.message : comparable(each.inspect)]),
	);

/**
 * Ignores the order of variables, and drops networks without an address, because Compose adds the default network to
 * each service.
 */
function comparable(inspect: Readonly<Record<string, unknown>>) {
	const { environment, bindings, labels, exposedPorts, addresses, image, hostName } = parseContainer(inspect);
	return {
		environment: environment.toSorted(),
		bindings,
		labels,
		exposedPorts: exposedPorts.toSorted(),
		addresses,
		image,
		hostName,
	};
}

describe("Compose files as Docker Compose reads them", () => {
	const files = readdirSync(dir).filter((name) => name.endsWith(".yaml"));
	const sets = [
		...files.map((name) => [name]),
		["lists.yaml", "scalars.yaml"],
		["tags-base.yaml", "parts/tags.yaml"],
		["ports.yaml", "merge-keys.yaml", "variables.yaml"],
	];
	it.each(sets.map((names) => ({ names, title: names.join(" and ") })))("$title", async ({ names }) => {
		const paths = names.map((name) => join(dir, name));
		const result = await canonical(paths);
		if ("refusal" in result) throw new Error(result.refusal);
		const printed = join(work, "canonical.yaml");
		writeFileSync(printed, result.text);
		expect(found(await read(paths, variables))).toEqual(found(await read([printed], variables)));
	});
});

describe("Compose files that Docker Compose refuses", () => {
	const files = readdirSync(join(dir, "refused")).map((name) => join(dir, "refused", name));
	const [whole, single] = [true, false].map((all) => files.filter((path) => path.includes("whole-") === all));

	it.each(files)("%s: Docker Compose refuses it, too", async (path) => {
		expect(await canonical([path])).toHaveProperty("refusal");
	});

	it.each(single ?? [])("%s: costs only the service that is wrong", async (path) => {
		const { "refused-good-1": good, ...others } = found(await read([path], variables));
		expect(good).toMatchObject({ image: "good" });
		expect(Object.keys(others)).not.toEqual([]);
		for (const [name, problem] of Object.entries(others)) {
			const service = name.replace(/^refused-(.*)-1$/, "$1");
			expect(problem).toMatch(new RegExp(`^${path}: services: ${service}: .{10}`));
		}
	});

	it.each(whole ?? [])("%s: changes nothing", async (path) => {
		await expect(read([path], variables)).rejects.toMatchObject({
			code: expect.stringMatching(/^SOURCE_/),
			message: expect.stringContaining("test/docker/compose-files/refused/"),
		});
	});
});
