import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { extname, resolve } from "node:path";
import { build, type Loader, type Plugin } from "esbuild";
import { instrument } from "./instrument.ts";

const dir = resolve("node_modules/.cache/fuzz");

/** Bundled CommonJS packages need `require`. */
const requireLines = `
import { createRequire as $createRequire } from "node:module";
const require = $createRequire(${JSON.stringify(import.meta.url)});
`;

/**
 * Counts how often each pair of successive branches was reached, as AFL does. `$reached` lists the pairs whose count is
 * not zero.
 */
const edgeLines = `
const $counts = new Uint32Array(65536), $reached = [];
let $former = 0;
function $edge(n) {
	const at = ($former ^ n) & 65535;
	if ($counts[at]++ === 0) $reached.push(at);
	$former = n >>> 1;
}
`;

/** Paths of the instrumented program that looks for new inputs, and of a module with the uninstrumented target. */
export interface Bundles {
	readonly loop: string;
	readonly plain: string;
}

export async function bundleTarget(name: string): Promise<Bundles> {
	mkdirSync(dir, { recursive: true });
	const targetPath = JSON.stringify(resolve(`test/fuzz/targets/${name}.ts`));
	const loopPath = JSON.stringify(resolve("test/fuzz/engine/loop.ts"));
	const words = new Set<string>();
	const entry = `import { target } from ${targetPath};
import { startLoop } from ${loopPath};
startLoop(target, { counts: $counts, reached: $reached, restart() { $former = 0; } }, $words);`;
	const loop = await bundled(entry, [instrumentation(words)]);
	const bundles = { loop: `${dir}/${name}.loop.mjs`, plain: `${dir}/${name}.mjs` };
	writeFileSync(bundles.loop, `${requireLines}${edgeLines}const $words = ${JSON.stringify([...words])};\n${loop}`);
	writeFileSync(bundles.plain, requireLines + (await bundled(`export { target } from ${targetPath};`, [])));
	return bundles;
}

async function bundled(entry: string, plugins: Plugin[]): Promise<string> {
	const { outputFiles } = await build({
		stdin: { contents: entry, resolveDir: process.cwd(), loader: "ts" },
		write: false,
		bundle: true,
		platform: "node",
		format: "esm",
		target: "node20",
		external: ["*.node"],
		plugins,
		logLevel: "warning",
	});
	return outputFiles[0]?.text ?? "";
}

/** Instruments everything except the tests, and collects a dictionary of words from our own code. */
function instrumentation(words: Set<string>): Plugin {
	let edges = 0;
	return {
		name: "instrumentation",
		setup(bundle) {
			bundle.onLoad({ filter: /\.[cm]?[jt]s$/ }, ({ path }) => {
				if (path.startsWith(resolve("test"))) return undefined;
				// Spread out the numbers, so that few pairs of branches collide in the table.
				const result = instrument(path, readFileSync(path, "utf8"), () => Math.imul(++edges, 0x9e3779b1) >>> 16);
				if (!path.includes("node_modules")) for (const word of result.words) words.add(word.toString("latin1"));
				return { contents: result.code, loader: extname(path).replace(/^\.[cm]?/, "") as Loader };
			});
		},
	};
}
