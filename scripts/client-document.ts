/**
 * Writes the list of calls in docs/internals/client.md from what `disco/client` exports. Their parameters and comments
 * are in the package's types.
 *
 *   node --import tsx scripts/client-document.ts           writes it
 *   node --import tsx scripts/client-document.ts --check   fails if the document is not up to date (npm run lint)
 */
import { readFileSync, writeFileSync } from "node:fs";
import ts from "typescript";

const document = "docs/internals/client.md";
const marker = "<!-- What follows is written by scripts/client-document.ts. -->";

const program = ts.createProgram(["client/index.ts"], {
	target: ts.ScriptTarget.ES2023,
	module: ts.ModuleKind.NodeNext,
	allowImportingTsExtensions: true,
	noEmit: true,
	types: ["node"],
});
const checker = program.getTypeChecker();

/** Returns the names of a type's methods as code. */
function formatMethods(type: ts.Type): string {
	const methods = type
		.getProperties()
		.filter((symbol) => checker.getTypeOfSymbol(symbol).getCallSignatures().length > 0);
	return methods.flatMap(({ name }) => (name.startsWith("__") ? [] : [`\`${name}\``])).join(", ");
}

function reference(): string {
	const index = program.getSourceFile("client/index.ts");
	const module = index && checker.getSymbolAtLocation(index);
	const exported = module === undefined ? [] : checker.getExportsOfModule(module);
	const alias = exported.find(({ name }) => name === "Client");
	if (alias === undefined) throw new Error("client/index.ts does not export Client");

	const client = checker.getDeclaredTypeOfSymbol(checker.getAliasedSymbol(alias));
	const families = client.getProperties().flatMap((symbol) => {
		const type = checker.getTypeOfSymbol(symbol);
		const isFamily = type.isIntersection() || type.isClassOrInterface();
		return isFamily ? [`| \`client.${symbol.name}\` | ${formatMethods(type)} |`] : [];
	});

	const functions = exported.filter((symbol) => checker.getAliasedSymbol(symbol).flags & ts.SymbolFlags.Function);
	return [
		"| object | calls |",
		"|---|---|",
		`| \`client\` | ${formatMethods(client)} |`,
		...families,
		`| the module | ${functions.map(({ name }) => `\`${name}\``).join(", ")} |`,
	].join("\n");
}

const before = readFileSync(document, "utf8");
const written = before.slice(0, before.indexOf(marker) + marker.length);
if (!before.includes(marker)) throw new Error(`${document} has no line ${marker}`);

const text = `${written}\n\n${reference().trimEnd()}\n`;
if (!process.argv.includes("--check")) writeFileSync(document, text);
else if (before !== text) {
	console.error(`${document} is not up to date; run npm run generate -- client`);
	process.exitCode = 1;
}
