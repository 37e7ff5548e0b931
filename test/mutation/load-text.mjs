// Leaves .ts files to Node, whose compile cache then spares each mutant the work of removing their types.
import { readFileSync } from "node:fs";
import { createRequire, registerHooks } from "node:module";
import { fileURLToPath } from "node:url";

registerHooks({
	load(url, context, next) {
		if (!/\.(ctmpl|lua|tsx)$/.test(url)) return next(url, context);
		const text = readFileSync(fileURLToPath(url), "utf8");
		const jsx = { loader: "tsx", jsx: "automatic", jsxImportSource: "preact" };
		const source = url.endsWith(".tsx")
			? createRequire(import.meta.url)("esbuild").transformSync(text, jsx).code
			: `export default ${JSON.stringify(text)};`;
		return { format: "module", source, shortCircuit: true };
	},
});
