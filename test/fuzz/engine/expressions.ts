import { readdirSync, readFileSync } from "node:fs";
import vm from "node:vm";
import fc from "fast-check";
import ts from "typescript";
import type { Random } from "../../../lib/env/index.ts";
import { fakeRandom } from "../../../lib/env/testing/index.ts";
import { longestPassMs } from "./duration.ts";

/**
 * The directories whose expressions are checked. Expressions in `cli` and `agent/config` see only the operator's own
 * input.
 */
const dirs = ["agent", "lib", "protocol", "registrator", "status", "template"];
const left = /\.(?:test|sim|bench)\.ts$|\/testing\/|^agent\/(?:config|sim|ui)\/|^lib\/address-templates\//;

/** Expressions that are slow only on inputs longer than any that they receive. */
const shortInputs: ReadonlySet<string> = new Set([
	// Text that disco itself has written.
	String.raw`/ \{ (.*) \}$/`,
	String.raw`/\{\{-?\s*(.*?)\s*-?\}\}/`,
	String.raw`/\.?0+Z$/`,
	"/0+$/",
	String.raw`/\.?0+$/`,
	// Serial numbers and addresses.
	String.raw`/(?<=\w)(?=(?:\w\w)+$)/g`,
	"/(?<=.)(?=(?:.{4})+$)/g",
	// Text that another expression has already validated.
	String.raw`/(\d+(?:\.\d*)?|\.\d+)(ns|us|\u00b5s|\u03bcs|ms|s|m|h)/g`,
	// Patterns, addresses and paths in the configuration.
	String.raw`/\[\^?(?:\\.|[^\]\\])+\]|[\s\S]/g`,
	String.raw`/(?:\/v1\/(?:metrics|traces))?\/*$/`,
	String.raw`/^\/+|\/+$/g`,
	// Names of systemd units.
	"/@.*$/",
	// Node metadata keys have at most 128 characters, host names at most 255, and command-line options are short.
	String.raw`/^[ \t]+|[ \t]+$/g`,
	String.raw`/^[\d.]+\.[\d.]*$/`,
	String.raw`/\/+$/`,
	String.raw`/(?:^|\.)[xX*](?:\.[xX*])*$/`,
]);

const textLength = 16 * 1024;
const attemptsMax = 40;
const stopMs = 1000;

/** An expression that takes longer than this on 16 KiB is not linear. */
const expressionMsMax = 50;

/**
 * Looks for regular expressions that backtrack so much that they take more than 50 ms on 16 KiB. Returns how many it
 * found.
 */
export async function checkExpressions(seed: number, say: (line: string) => void): Promise<number> {
	const expressions = expressionsInSources();
	const random = fakeRandom(seed);
	let slow = 0;
	for (const [text, place] of expressions) {
		const end = text.lastIndexOf("/");
		const expression = new RegExp(text.slice(1, end), text.slice(end + 1));
		const found = await slowText(expression, seed, random);
		if (found === undefined) continue;
		slow++;
		say(`${place}: ${text} needs ${found.ms.toFixed(0)} ms for ${found.description}`);
	}
	say(`expressions: ${expressions.size} expressions, ${slow} slow ones`);
	return slow;
}

/** Returns all regular expressions that contain a repetition, each with the location of its first occurrence. */
function expressionsInSources(): Map<string, string> {
	const found = new Map<string, string>();
	for (const dir of dirs) {
		for (const file of readdirSync(dir, { recursive: true, encoding: "utf8" }).toSorted()) {
			const path = `${dir}/${file}`;
			if (!path.endsWith(".ts") || left.test(path)) continue;
			const source = ts.createSourceFile(path, readFileSync(path, "utf8"), ts.ScriptTarget.ESNext, false);
			const visit = (node: ts.Node): void => {
				if (ts.isRegularExpressionLiteral(node) && /[*+]|,\}/.test(node.text) && !shortInputs.has(node.text)) {
					const { line } = source.getLineAndCharacterOfPosition(node.getStart(source));
					if (!found.has(node.text)) found.set(node.text, `${path}:${line + 1}`);
				}
				ts.forEachChild(node, visit);
			};
			visit(source);
		}
	}
	return found;
}

/** Repeats parts of strings that the expression matches, and appends a suffix that it does not match. */
async function slowText(expression: RegExp, seed: number, random: Random) {
	const below = (limit: number) => Math.floor(random.next() * limit);
	const samples = matchingTexts(expression, seed);

	for (let attempt = 0; attempt < attemptsMax; attempt++) {
		const sample = samples[below(samples.length)] || "a";
		const at = below(sample.length);
		const repeated = sample.slice(at, at + 1 + below(3));
		const start = below(4) === 0 ? "" : sample.slice(0, at + repeated.length);
		const end = ["", "\0", "!", "\n", " x", "a", '"', ";"][below(8)] ?? "";
		const text = start + repeated.repeat(textLength / repeated.length) + end;
		let ms = Number.POSITIVE_INFINITY;
		for (let again = 0; again < 3 && ms > expressionMsMax; again++) {
			ms = Math.min(ms, await longestPassMs(() => tryExpression(expression, text)));
		}
		if (ms > expressionMsMax) return { ms, description: JSON.stringify([start, repeated, end]) };
	}

	return undefined;
}

const replace = new vm.Script("text.replace(expression, '')");
const context = vm.createContext({ expression: /a/, text: "" }) as { expression: RegExp; text: string };

function tryExpression(expression: RegExp, text: string): void {
	expression.lastIndex = 0;
	Object.assign(context, { expression, text });
	try {
		replace.runInContext(context, { timeout: stopMs });
	} catch (error) {
		if ((error as { readonly code?: string }).code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
	}
}

function matchingTexts({ source, flags }: RegExp, seed: number): readonly string[] {
	// Strip lookarounds, because fast-check does not support all of them.
	const plain = source.replace(/\(\?<?[=!](?:[^()]|\([^()]*\))*\)/g, "");
	try {
		return fc.sample(fc.stringMatching(new RegExp(plain, flags.replace(/[gy]/g, ""))), { numRuns: 12, seed });
	} catch {
		return ["a", "1", " ", '"', "/"];
	}
}
