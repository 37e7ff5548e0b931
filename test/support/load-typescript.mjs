// Lets Node import TypeScript (`node --import`). It only removes the types, whereas tsx also adds a call to every
// function that is created.
import { readFileSync } from "node:fs";
import { register } from "node:module";
import { fileURLToPath } from "node:url";

// Node runs `load` in another thread, which imports this file again.
const isHooks = import.meta.url.endsWith("?hooks");
if (!isHooks) register(`${import.meta.url}?hooks`);
const esbuild = isHooks ? await import("esbuild") : undefined;

export async function load(url, context, next) {
	const loader = /\.(ctmpl|lua)$/.test(url) ? "text" : /^file:[^?]*\.(tsx?)(\?|$)/.exec(url)?.[1];
	if (loader === undefined) return next(url, context);
	const sourcefile = fileURLToPath(url);
	const { code } = await esbuild.transform(readFileSync(sourcefile), {
		loader,
		...(loader === "text" && { format: "esm" }),
		sourcefile,
		sourcemap: "inline",
		sourcesContent: false,
		target: "node20.19",
		jsx: "automatic",
		jsxImportSource: "preact",
		tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
	});

	return { format: "module", source: code, shortCircuit: true };
}
