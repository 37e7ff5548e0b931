// Builds dist/: one bundled file for each program (esbuild), the web UI, and the typed client with its declarations
// (tsc). Arguments select what to build: a program's name, `ui` or `compiled`.
// dist/NAME.js runs the parts dist/NAME.*.js. Some are loaded on first use, so that `disco kv get` does not load the
// agent (three megabytes), and the registrator needs 45 MB instead of 57. `compiled` also writes V8's code cache, as a
// build without arguments does.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { build, transform } from "esbuild";
import { buildUi } from "./build-ui.mjs";

const programs = {
	disco: "cli/main.ts",
	"disco-registrator": "registrator/main.ts",
	"disco-template": "template/main.ts",
	"disco-env": "envconsul/main.ts",
	"gotext-engine": "template/gotmpl/engine-main.ts",
	"disco-start": "edge/main.ts",
};
/** Entry points of worker threads. The CommonJS packages bundled into them need the globals that `banner` defines. */
const threads = {
	disco: {
		"disco.config-thread": "agent/config/thread.ts",
	},
	"disco-template": { "disco-template.password-thread": "balancer/passwords/thread.ts" },
	"disco-registrator": { "disco-registrator.compose-thread": "registrator/sources/compose-thread.ts" },
};
const banner = [
	'import { createRequire as __createRequire } from "node:module";',
	'import { fileURLToPath as __fileURLToPath } from "node:url";',
	'import { dirname as __pathDirname } from "node:path";',
	"const require = __createRequire(import.meta.url);",
	"const __filename = __fileURLToPath(import.meta.url);",
	"const __dirname = __pathDirname(__filename);",
].join("\n");

const splitPrograms = new Set(["disco", "disco-registrator", "disco-template", "disco-start"]);
/** How long parts of earlier builds are kept, because a running program may still import one. */
const partsKeptMs = 3_600_000;

/**
 * Leaves out the parts of dockerode for building images and for SSH. They need 26 MB of memory, and we never use them.
 */
const dockerodeExtras = {
	name: "dockerode-extras",
	setup(bundle) {
		const extras = /^(ssh2|@grpc\/grpc-js|@grpc\/proto-loader|protobufjs|tar-fs|@balena\/dockerignore)$/;
		bundle.onResolve({ filter: extras }, ({ importer, path }) =>
			/node_modules[\\/](dockerode|docker-modem)[\\/]/.test(importer) ? { path, namespace: "left-out" } : undefined,
		);
		bundle.onLoad({ filter: /./, namespace: "left-out" }, () => ({ contents: "module.exports = {};" }));
	},
};

/**
 * Leaves out the parts of Fastify for schemas, logs and simulated requests. The agent does not use them, and would
 * spend a third of its startup time loading them.
 */
const fastifyExtras = {
	name: "fastify-extras",
	setup(bundle) {
		const extras = /^(@fastify\/ajv-compiler|@fastify\/fast-json-stringify-compiler|light-my-request|pino)$/;
		bundle.onResolve({ filter: extras }, ({ importer, path }) =>
			/node_modules[\\/]fastify[\\/]/.test(importer) ? { path, namespace: "left-out" } : undefined,
		);
	},
};

/**
 * Leaves out the package with which Handlebars would track the origin of each piece of code for a source map. Without
 * it, Handlebars joins plain strings.
 */
const handlebarsExtras = {
	name: "handlebars-extras",
	setup(bundle) {
		bundle.onResolve({ filter: /^source-map$/ }, ({ importer, path }) =>
			/node_modules[\\/]handlebars[\\/]/.test(importer) ? { path, namespace: "left-out" } : undefined,
		);
	},
};

/**
 * Hides the environment from the YAML parser, which would look up a debugging variable for each token. That takes a
 * tenth of its time, and with the variable set, it would print the document.
 */
const yamlDebugging = {
	name: "yaml-debugging",
	setup(bundle) {
		const parser = /node_modules[\\/]yaml[\\/]dist[\\/](parse|compose)[\\/]/;
		bundle.onResolve({ filter: /^process$/ }, ({ importer, path }) =>
			parser.test(importer) ? { path, namespace: "no-env" } : undefined,
		);
		bundle.onLoad({ filter: /./, namespace: "no-env" }, () => ({ contents: "module.exports = { env: {} };" }));
	},
};

const common = {
	outdir: "dist",
	write: false,
	bundle: true,
	platform: "node",
	format: "esm",
	target: "node20",
	external: ["*.node"],
	loader: { ".html": "text", ".css": "text", ".svg": "text", ".ctmpl": "text", ".lua": "text" },
	logLevel: "warning",
	sourcemap: false,
};

const minifiedScript = { write: false, bundle: true, platform: "node", format: "cjs", target: "node20", minify: true };

/** Built-in modules that take up to 4 ms each to load, and that many runs never use. */
const lazyModules =
	/var\s(import_\w+)=\s?require\(\s?"(node:(?:child_process|crypto|dns\/promises|http|os|readline|tls|worker_threads|zlib))"\);/g;

// With Go's default, esbuild spends much of its time on garbage collection.
process.env.GOGC ??= "400";
const only = process.argv.slice(2);
mkdirSync("dist", { recursive: true });
write("package.json", `${JSON.stringify({ type: "commonjs" })}\n`);
const started = Date.now();
await Promise.all(
	Object.entries(programs)
		.filter(([name, entry]) => existsSync(entry) && (only.length === 0 || only.includes(name)))
		.map(async ([name, entry]) => {
			const written = new Set([...(await buildProgram(name, entry)), ...(await buildThreads(name))]);
			removeOldParts(name, written);
		}),
);
if (only.length === 0 || only.includes("compiled")) await storeCompiled();
if (only.length === 0 && existsSync("client/index.ts")) {
	rmSync("dist/client", { recursive: true, force: true, maxRetries: 5 });
	// The client and the parts of lib/ and protocol/ that it imports are ES modules.
	for (const dir of ["client", "lib", "protocol"]) {
		mkdirSync(`dist/${dir}`, { recursive: true });
		write(`${dir}/package.json`, `${JSON.stringify({ type: "module" })}\n`);
	}
	// Lint checks the types. The run is so short that optimizing the compiler would cost more than it saves.
	const compiler = ["--max-opt=1", "node_modules/typescript/bin/tsc", "-p", "tsconfig.build.json", "--noCheck"];
	execFileSync(process.execPath, compiler, { stdio: "inherit" });
}
if (only.length === 0 || only.includes("ui")) await buildUi();
if (process.stderr.isTTY) console.error(`built dist/ in ${Date.now() - started} ms`);

/**
 * Builds the program that writes the code cache, and runs it for the programs that were built. Images run it again with
 * their own version of Node.
 */
async function storeCompiled() {
	const { outputFiles } = await build({
		...minifiedScript,
		entryPoints: ["scripts/code-cache/compile.ts"],
		outfile: "disco.compile.js",
	});
	write("disco.compile.js", outputFiles[0].text);
	execFileSync(process.execPath, ["dist/disco.compile.js"], { stdio: "inherit" });
}

/** Writes a file atomically, so that a program started during the build never sees half of it. */
function write(file, text, mode = 0o644) {
	const unfinished = `dist/${file}.${process.pid}.new`;
	// Remove the stale code cache, because V8 validates it only by the length of the script.
	if (file.endsWith(".js")) rmSync(`dist/${file.replace(/\.js$/, ".compiled")}`, { force: true });
	writeFileSync(unfinished, text, { mode });
	renameSync(unfinished, `dist/${file}`);
	return file;
}

/** Writes dist/NAME.js, which runs the program's parts, and these parts. Returns the names of the files. */
async function buildProgram(name, entry) {
	const { outputFiles } = await build({
		...common,
		entryPoints: { [name]: entry },
		splitting: splitPrograms.has(name),
		chunkNames: `${name}.[name]-[hash]`,
		plugins: [dockerodeExtras, fastifyExtras, handlebarsExtras, yamlDebugging],
	});

	const parts = await Promise.all(
		outputFiles.map(async ({ path, text }) => ({ file: basename(path), code: await asPart(text) })),
	);
	const main = parts.find(({ file }) => file === `${name}.js`);

	main.file = `${name}.main-${hash(main.code)}.js`;
	const start = await buildLauncher(main.file);
	return [...parts.map(({ file, code }) => write(file, code)), write(`${name}.js`, start, 0o755)];
}

/** Threads start only for heavy work, so they need no fast start and stay ES modules. */
async function buildThreads(name) {
	if (threads[name] === undefined) return [];
	const { outputFiles } = await build({
		...common,
		entryPoints: threads[name],
		outExtension: { ".js": ".mjs" },
		splitting: true,
		chunkNames: `${name}.thread-[name]-[hash]`,
		banner: { js: banner },
	});
	return outputFiles.map(({ path, text }) => write(basename(path), text));
}

/**
 * Wraps an ES module in a function in a classic script, because only scripts can use the code cache. lib/start/parts.ts
 * runs it.
 */
async function asPart(code) {
	// A chunk that holds just a CommonJS package has only a default export, which esbuild converts.
	const statement = /^export \{[^}]*\};$/m.exec(code)?.[0];
	const source = statement === undefined ? code : `${code.replace(statement, "")}\n${exportsObject(statement, code)}`;
	const end =
		statement === undefined ? "" : 'module.exports=Object.defineProperty(__partExports,"__esModule",{value:true})';

	const { code: converted } = await transform(source, {
		format: "cjs",
		platform: "node",
		target: "node20",
		supported: { "dynamic-import": false },
		define: { "import.meta.url": "__importMetaUrl" },
		minifyWhitespace: true,
		// Keep lines short, because Node prints the source line of an uncaught error.
		lineLimit: 160,
	});
	const body = withLazyModules(converted.replace(/^#!.*\n/, ""));

	return `(function (exports, require, module, __filename, __dirname, __importMetaUrl) {"use strict";${body}\n${end}})`;
}

/**
 * Returns the object `__partExports`, which replaces the export statement of a bundled module. esbuild would put two
 * getters in front of each export, through which every call from another part would go. Only variables keep a getter,
 * because they may change. The getters are added afterwards, because V8 stores a literal with getters as a hash table,
 * and then cannot inline any call through it.
 */
function exportsObject(statement, code) {
	const list = statement.slice(statement.indexOf("{"));
	const functions = new Set([...code.matchAll(/^(?:async )?function\*? ([\w$]+)\(/gm)].map(([, name]) => name));
	const [members, getters] = [[], []];
	for (const [, local, exported = local] of list.matchAll(/([\w$]+)(?: as ([\w$]+))?/g)) {
		if (functions.has(local)) members.push(`${exported}: ${local}`);
		else getters.push(`${exported}: { enumerable: true, get: () => ${local} }`);
	}
	return `var __partExports = Object.defineProperties({ ${members.join(", ")} }, { ${getters.join(", ")} });`;
}

/** Loads these modules when one of their functions is first used. esbuild writes each use as `import_NAME.FUNCTION`. */
function withLazyModules(code) {
	const modules = new Map([...code.matchAll(lazyModules)].map(([, variable, name]) => [variable, name]));
	return code
		.replace(lazyModules, (_, variable) => `var ${variable};`)
		.replace(/\bimport_\w+(?=\.)/g, (variable) =>
			modules.has(variable) ? `(${variable}??=require("${modules.get(variable)}"))` : variable,
		);
}

/** Returns the small launcher script, dist/NAME.js, which runs a program's parts. */
async function buildLauncher(main) {
	const { outputFiles } = await build({
		stdin: {
			contents: [
				'import { runParts } from "./lib/start/parts.ts";',
				`const run = (onCompiled) => runParts(__dirname, ${JSON.stringify(main)}, require, onCompiled);`,
				// scripts/code-cache/compile.ts calls `run` itself.
				`if (require.main === module) run(); else Object.assign(exports, { run, main: ${JSON.stringify(main)} });`,
			].join("\n"),
			resolveDir: ".",
		},
		...minifiedScript,
	});
	return `#!/usr/bin/env node\n${outputFiles[0].text}`;
}

function hash(text) {
	return createHash("sha256").update(text).digest("hex").slice(0, 8).toUpperCase();
}

function removeOldParts(name, written) {
	for (const file of readdirSync("dist").filter((each) => each.startsWith(`${name}.`) && each !== `${name}.js`)) {
		const path = `dist/${file}`;
		// Another build may have removed it.
		const writtenMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
		if (!written.has(file) && Date.now() - writtenMs > partsKeptMs) rmSync(path, { force: true });
	}
}
