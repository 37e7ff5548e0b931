import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { agentFlags } from "../agent/config/flags.ts";
import { checkFields, keys } from "../agent/config/keys.ts";
import { validateFragments } from "../agent/config/load-config.ts";
import { createConfigReader } from "../agent/config/sources.ts";
import { checkDefinitions } from "../agent/runtime/definitions.ts";
import { routeSettings } from "../balancer/settings/settings.ts";
import { parseCommandLine as parseEnvOptions } from "../envconsul/config/command-line.ts";
import { buildConfig, mergeLayers } from "../envconsul/config/config.ts";
import { configSchema } from "../envconsul/config/config-schema.ts";
import { errorCode, errorMessage } from "../lib/errors.ts";
import { decodeObject, parseConfig } from "../lib/hcl/index.ts";
import { parseFlags } from "../lib/options/flags.ts";
import { parseConfigLayer } from "../template/config/file-schema.ts";
import { optionSpecs } from "../template/config/flags.ts";
import { loadConfigText } from "../template/config/index.ts";
import { entriesOf, namesIn, sectionOf } from "./reference-entries.ts";

// The pages are the only source of their texts, because descriptions in the code would enlarge the programs.

interface Program {
	readonly name: string;
	/** The part of a page that describes its keys. */
	readonly text: string;
	/** Reads a file, and throws for unknown keys and wrong types. */
	readonly parse: (hcl: string) => unknown;
	/** Also checks the values, as the program does when it starts. */
	readonly load: (hcl: string) => unknown;
	/** Reads a command line, and throws `FLAG_UNKNOWN` for an unknown option. */
	readonly parseOptions: (args: readonly string[]) => unknown;
	/** The keys of blocks that have too many for the parser to list them in its error. */
	readonly largeBlocks: Readonly<Record<string, readonly string[]>>;
}

const agentPage = readFileSync("docs/reference/agent-keys.md", "utf8");
const toolPage = readFileSync("docs/reference/tool-keys.md", "utf8");
const toolText = (name: string) => `${sectionOf(toolPage, "Both programs")}## ${sectionOf(toolPage, name)}`;

function agentFragment(hcl: string) {
	const reader = createConfigReader({ format: "hcl", compat: false, warn: expect.unreachable });
	const fragment = reader.readText(hcl, "example");
	reader.finish();
	return fragment;
}

const envLayer = (hcl: string) => decodeObject(parseConfig(hcl, "example"), configSchema);

/** Returns the keys of the block `template` from the source, because its table is private. */
function templateKeys(): string[] {
	const [table = ""] =
		/^const template: [\s\S]*?^};/m.exec(readFileSync("template/config/file-schema.ts", "utf8")) ?? [];
	return table.match(/(?<=^\t)\w+/gm) ?? [];
}

/** Adds the keys that a block needs, and that the page's examples leave out. */
function withRequiredKeys(hcl: string): string {
	return hcl
		.replace(/^routes \{/, '$& config = "file"  data_dir = "/data" ')
		.replace(/^template \{(?![\s\S]*destination)/, '$& source = "app.ctmpl"  destination = "/etc/app.conf" ')
		.replace(/^haproxy \{(?![\s\S]*socket)/, '$& socket = "/run/haproxy.sock" ');
}

const programs: readonly Program[] = [
	{
		name: "disco agent",
		text: agentPage,
		parse: agentFragment,
		load(hcl) {
			const fragment = agentFragment(hcl);
			const base = { data_dir: "data", server: fragment.engine !== undefined };
			checkDefinitions(validateFragments([base, fragment], { hostName: "example", env: {}, addresses: ["10.0.0.1"] }));
		},
		parseOptions: (args) => parseFlags(args, agentFlags),
		largeBlocks: { "": Object.keys(keys), check: Object.keys(checkFields) },
	},
	{
		name: "disco-template",
		text: toolText("disco-template"),
		parse: (hcl) => parseConfigLayer(hcl, "example"),
		load: (hcl) => loadConfigText(withRequiredKeys(hcl), "example"),
		parseOptions: (args) => parseFlags(args, { ...optionSpecs, ...routeSettings }),
		largeBlocks: {
			template: templateKeys(),
			routes: [...Object.keys(routeSettings).map((name) => name.replaceAll("-", "_")), "config"],
		},
	},
	{
		name: "disco-env",
		text: toolText("disco-env"),
		parse: envLayer,
		load(hcl) {
			const base = { prefix: [{ path: "app" }], exec: { command: ["true"] }, file: "file" };
			return buildConfig(mergeLayers([base, envLayer(hcl)]), {
				environment: {},
				client: {},
				once: false,
				compat: false,
			});
		},
		parseOptions: (args) => parseEnvOptions(args, false),
		largeBlocks: { "": Object.keys(configSchema) },
	},
];

function thrownBy(run: () => unknown): unknown {
	try {
		run();
		return undefined;
	} catch (error) {
		return error;
	}
}

const labelledBlocks = /^(?:group|haproxy\.backend|audit\.sink|auto_auth\.(?:method|sink))$/;

/** Returns the keys of a block, which the parser lists when it rejects an unknown one. */
function listKeys({ parse, largeBlocks }: Program, block: string): readonly string[] {
	const path = block === "" ? [] : block.split(".");
	const hcl = path.reduceRight(
		(inner, key, at) => `${key} ${labelledBlocks.test(path.slice(0, at + 1).join(".")) ? '"label"' : ""} { ${inner} }`,
		"no_such_key = 1",
	);
	const message = errorMessage(thrownBy(() => parse(hcl)));
	const known = largeBlocks[block] ?? /; known keys are (.*)/.exec(message)?.[1]?.split(", ");
	if (known === undefined) throw new Error(`failed to list the keys of "${block}": ${message}`);
	return known.map((key) => [...path, key].join("."));
}

describe.each(programs)("the keys of $name", (program) => {
	const entries = entriesOf(program.text);
	/** Older and ignored keys are in the first column of tables. */
	const listed = (program.text.match(/^\| `[^|]*/gm) ?? []).flatMap(namesIn);
	const described = [...entries.flatMap(({ names }) => names), ...listed];

	it("each have one entry, and there are no others", () => {
		// An entry can describe a whole block, such as one with the keys of another block. Once it names one key, it must
		// name all.
		const below = (block: string): string[] =>
			listKeys(program, block).flatMap((key) =>
				described.some((name) => name.startsWith(`${key}.`))
					? [...(described.includes(key) ? [key] : []), ...below(key)]
					: [key],
			);
		expect(described.toSorted()).toEqual(below("").sort());
	});

	it("have a type, and an example that uses them and that the program accepts", () => {
		for (const { names, text } of entries) {
			const [, example = ""] = /^```hcl\n([\s\S]*?)^```$/m.exec(text) ?? [];
			expect.soft(text, names.join()).toMatch(/^Type: /m);
			expect.soft(example.split(/\W+/)).toEqual(expect.arrayContaining(names.flatMap((name) => name.split("."))));
			expect.soft(() => program.load(example), example).not.toThrow();
		}
	});

	it("name options that exist", () => {
		const options = (program.text.match(/(?<=Options?: )`-.*/g) ?? [])
			.flatMap(namesIn)
			.filter((name) => name[0] === "-");
		expect(options.length).toBeGreaterThan(20);
		expect(
			options.filter((name) => errorCode(thrownBy(() => program.parseOptions([name]))) === "FLAG_UNKNOWN"),
		).toEqual([]);
	});
});

it("the variables of disco-edge each have an entry, and there are no others", () => {
	const sources = readdirSync("edge")
		.filter((name) => /(?<!\.test)\.ts$/.test(name) && name !== "all.ts")
		.map((name) => `edge/${name}`)
		.concat("protocol/telemetry/destinations.ts", "balancer/command.ts");

	const variablesIn = (text: string) => text.match(/\bDISCO_\w*[A-Z\d]\b/g) ?? [];
	/** The programs of the image set these for each other. */
	const internal = ["DISCO_CONTAINER_OWNER", "DISCO_METRICS_SOCKETS", "DISCO_REGISTRATOR_WAIT_FOR_DOCKER"];
	const optionVariables = [...Object.keys(routeSettings), "source", "destination"].map(
		(name) => `DISCO_${name.toUpperCase().replaceAll("-", "_")}`,
	);

	const read = [...sources.flatMap((file) => variablesIn(readFileSync(file, "utf8"))), ...optionVariables];
	const withoutPrefix = (names: readonly string[]) => new Set(names.map((name) => name.replace("BALANCER_", "")));
	const listed = variablesIn(sectionOf(readFileSync("docs/reference/edge.md", "utf8"), "Variables"));
	expect(withoutPrefix(listed)).toEqual(withoutPrefix(read.filter((name) => !internal.includes(name))));
});
