// Creates a project like a user's: the examples of docs/reference/client.md as example-N.ts, and a tsconfig for each
// way to resolve modules.
//   node scripts/package-user.mjs FOLDER
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const dir = process.argv[2];
const written = readFileSync("docs/reference/client.md", "utf8");
const examples = [...written.matchAll(/^```ts\n([\s\S]*?)^```$/gm)].map(([, code]) => code);
if (examples.length === 0) throw new Error("docs/reference/client.md has no example");
examples.forEach((code, number) => {
	writeFileSync(join(dir, `example-${number + 1}.ts`), code);
});

const common = {
	target: "ES2022",
	lib: ["ES2023"],
	strict: true,
	exactOptionalPropertyTypes: true,
	types: ["node"],
	outDir: "out",
};
const resolutionModes = {
	node16: { module: "node16", moduleResolution: "node16" },
	bundler: { module: "esnext", moduleResolution: "bundler", noEmit: true },
};

for (const [name, options] of Object.entries(resolutionModes)) {
	const config = { compilerOptions: { ...common, ...options }, include: ["*.ts"] };
	writeFileSync(join(dir, `tsconfig.${name}.json`), JSON.stringify(config));
}
