import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { errorMessage } from "../../lib/errors.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { bytesOfText } from "../gotmpl/index.ts";
import { serversId } from "../haproxy/index.ts";
import { unifiedDiff } from "../publish/diff.ts";
import { parseBundle } from "../render/bundle.ts";
import { checkLimits } from "../render/limits.ts";
import type { RenderingDependencies } from "../render/recorder.ts";
import { excerptOf } from "../render/source-excerpt.ts";
import { createPacer, type Lookup, type Rendering } from "../runner/index.ts";
import { loadTemplate } from "../units/load-template.ts";
import type { SpecCase } from "./read-spec.ts";

/** The result of a case. */
export interface CaseResult {
	/** The reason why it failed, or undefined if it passed. */
	readonly failure: string | undefined;
	/** The rendered text, if there is one. */
	readonly text: string | undefined;
	/** The IDs of the data that the template has asked for. */
	readonly usedIds?: readonly string[];
}

/** Returns the template functions that read the balancer's routes, which `data` provides. */
export type RouteFunctions = (data: () => unknown) => ReturnType<NonNullable<RenderingDependencies["routes"]>>;

const noAgent = new Error("test cases run without an agent");

/** Renders one case without an agent, using only the case's own data, clock and environment. */
export async function runCase(spec: SpecCase, routeFunctions: RouteFunctions): Promise<CaseResult> {
	const { template: config, data, expected } = spec;

	let rendering: Rendering;
	try {
		const template = await loadTemplate(config, createOfflineDependencies(spec, routeFunctions));
		const lookup: Lookup = ({ id }) => (Object.hasOwn(data, id) ? { value: data[id] } : undefined);
		rendering = await template.execute(lookup, createPacer(nodeClock));
	} catch (error) {
		return checkExpectedError(error, expected.error);
	}

	return { ...(await judgeRendering(spec, rendering)), usedIds: rendering.used.map(({ id }) => id) };
}

async function judgeRendering(spec: SpecCase, rendering: Rendering): Promise<CaseResult> {
	const { template: config, data, expected } = spec;
	const failedResult = (failure: string, text?: string): CaseResult => ({ failure, text });

	const missing = rendering.missing.map(({ id }) => id);
	if (expected.waits !== undefined) {
		const expectedIds = [...expected.waits].sort().join(", ");
		const actualIds = [...missing].sort().join(", ");
		if (expectedIds === actualIds) return passedResult();
		return failedResult(`expected the template to wait for ${expectedIds}, but it waits for ${actualIds || "nothing"}`);
	}

	if (missing.length > 0)
		return failedResult(
			`the template waits for ${missing.join(", ")}, which the data does not contain; available data: ${formatKnownIds(data)}`,
		);

	if ("failed" in rendering.result) return checkExpectedError(rendering.result.failed, expected.error);
	const { text } = rendering.result;
	if (expected.error !== undefined)
		return failedResult(`rendered without the expected error "${expected.error}"`, text);

	const difference = config.forEach === undefined ? textDifference(spec, text) : filesDifference(spec, text);
	if (difference !== "") return failedResult(difference, text);

	if (!expected.check) return passedResult(text);
	const rejection = await runChecks(spec, text);
	return rejection === undefined ? passedResult(text) : failedResult(rejection, text);
}

/** Returns rendering dependencies that use the case's environment and clock, and never contact an agent. */
function createOfflineDependencies(spec: SpecCase, routeFunctions: RouteFunctions): RenderingDependencies {
	const fetch = () => Promise.reject(noAgent);
	return {
		environment: spec.environment,
		nowMs: () => spec.nowMs,
		log: silentLogger,
		compat: false,
		dry: true,
		haproxyServers: (backend) => ({ kind: "haproxy.servers", id: serversId(backend), fetch }),
		routes: (read) => routeFunctions(() => read({ kind: "routes", id: "routes", fetch })),
	};
}

function passedResult(text?: string): CaseResult {
	return { failure: undefined, text };
}

/**
 * Returns the result of a case whose template has failed. The case passes if the message contains the expected
 * text.
 */
function checkExpectedError(error: unknown, expectedText: string | undefined): CaseResult {
	const message = errorMessage(error);
	if (expectedText !== undefined && message.includes(expectedText)) return passedResult();

	const summary = expectedText === undefined ? message : `expected the error "${expectedText}", got "${message}"`;
	return { failure: [summary, ...excerptOf(error)].join("\n"), text: undefined };
}

function formatKnownIds(data: SpecCase["data"]): string {
	return Object.keys(data).sort().join(", ") || "none";
}

/** Describes which substrings are missing or forbidden. Returns an empty string if there are none. */
function substringDifference({ expected }: SpecCase, text: string): string {
	const list = (parts: readonly string[]) => parts.map((part) => JSON.stringify(part)).join(", ");
	const absent = expected.contains.filter((part) => !text.includes(part));
	if (absent.length > 0) return `the output does not contain ${list(absent)}:\n${text}`;

	const forbidden = expected.notContains.filter((part) => text.includes(part));
	return forbidden.length > 0 ? `the output contains ${list(forbidden)}, but must not:\n${text}` : "";
}

/** Describes how the text differs from the expectation. Returns an empty string if it matches. */
function textDifference(spec: SpecCase, text: string): string {
	const { expected } = spec;
	const difference = substringDifference(spec, text);
	if (difference !== "") return difference;
	if (expected.text !== undefined) return unifiedDiff("expected", expected.text, text);
	return expected.file === undefined ? "" : `${expected.file} does not exist; run with -update to create it`;
}

/**
 * Returns the diffs between the expected files and those of a `for_each` template, or an empty string if they match.
 * `bundle` is the template's output, which encodes all of its files in one text.
 */
function filesDifference(spec: SpecCase, bundle: string): string {
	const { expected } = spec;
	const actualFiles = new Map(parseBundle(bundle).map(({ destination, text }) => [destination, text]));
	const difference = substringDifference(spec, [...actualFiles.values()].join("\n"));
	const hasOnlySubstrings = expected.files === undefined && expected.contains.length + expected.notContains.length > 0;
	if (difference !== "" || hasOnlySubstrings) return difference;

	const expectedFiles = expected.files ?? {};
	const names = [...new Set([...actualFiles.keys(), ...Object.keys(expectedFiles)])].sort();
	return names.map((name) => unifiedDiff(name, expectedFiles[name], actualFiles.get(name))).join("");
}

/** Applies the template's limits and check to the text. Returns the error message if the text is rejected. */
async function runChecks({ template }: SpecCase, text: string): Promise<string | undefined> {
	const dir = await mkdtemp(join(tmpdir(), "disco-template-test-"));

	try {
		const files =
			template.forEach === undefined ? [{ destination: template.destination || "output", text }] : parseBundle(text);
		for (const file of files) {
			const temporary = join(dir, basename(file.destination));
			const bytes = bytesOfText(file.text);
			await writeFile(temporary, bytes);

			const environment = Object.fromEntries(
				Object.entries(process.env).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])),
			);
			await checkLimits({ ...file, temporary }, template.limits, () => environment);
		}
		return undefined;
	} catch (error) {
		return errorMessage(error);
	} finally {
		await rm(dir, { recursive: true, force: true });
	}
}
