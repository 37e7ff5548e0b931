import { globExpression } from "../../lib/text/glob.ts";
import { type GoFunction, goFunc } from "../gotmpl/index.ts";
import { apiFunctions } from "./api.ts";
import type { FunctionContext, FunctionFamily } from "./context.ts";
import { encodingFunctions } from "./encoding.ts";
import { environmentFunctions } from "./environment.ts";
import { fileFunctions } from "./files.ts";
import { groupingFunctions } from "./grouping.ts";
import { haproxyFunctions } from "./haproxy.ts";
import { jsonFunctions } from "./json.ts";
import { listFunctions } from "./lists.ts";
import { loopFunctions } from "./loop.ts";
import { mathFunctions } from "./math.ts";
import { nestedTemplateFunctions } from "./nested-template.ts";
import { nestingFunctions } from "./nesting.ts";
import { nginxFunctions } from "./nginx.ts";
import { parseFunctions } from "./parse.ts";
import { pluginFunctions } from "./plugin.ts";
import { loadRegex, regexFunctions } from "./regex.ts";
import { routeFunctions } from "./routes.ts";
import { scratchFunctions } from "./scratch.ts";
import { sockaddrFunctions } from "./sockaddr.ts";
import { spewFunctions } from "./spew.ts";
import { entryFunctions, quoteFunctions } from "./targets/index.ts";
import { textFunctions } from "./text.ts";
import { timeFunctions } from "./time.ts";
import { tomlFunctions } from "./toml.ts";
import { loadYaml, yamlFunctions } from "./yaml.ts";

/** The groups of functions that need no context, and are shared by all templates. */
const contextFreeFamilies: readonly FunctionFamily[] = [
	encodingFunctions,
	groupingFunctions,
	jsonFunctions,
	listFunctions,
	loopFunctions,
	mathFunctions,
	nestingFunctions,
	parseFunctions,
	quoteFunctions,
	regexFunctions,
	sockaddrFunctions,
	spewFunctions,
	textFunctions,
	tomlFunctions,
	yamlFunctions,
];

/** The groups of functions that are created for each template from its context. */
const familyFactories: readonly ((context: FunctionContext) => FunctionFamily)[] = [
	apiFunctions,
	entryFunctions,
	environmentFunctions,
	fileFunctions,
	haproxyFunctions,
	nestedTemplateFunctions,
	nginxFunctions,
	pluginFunctions,
	routeFunctions,
	scratchFunctions,
	timeFunctions,
];

/**
 * The names of the functions for Vault, Nomad and service certificates. Their code is only loaded if a template
 * mentions one of them.
 */
const secretNames = [
	...["secret", "secretExists", "secrets", "pkiCert", "caLeaf", "caRoots"],
	...["nomadService", "nomadServices", "nomadVar", "nomadVarExists", "nomadVarList", "nomadVarListSafe"],
];
let secretFunctions: ((context: FunctionContext) => FunctionFamily) | undefined;

async function loadSecretFunctions(): Promise<void> {
	({ secretFunctions } = await import("./secrets.ts"));
}

/** The functions with the prefix `sprig_`. Their code is also only loaded if a template mentions one of them. */
let sprigFunctions: ((context: FunctionContext) => FunctionFamily) | undefined;

async function loadSprig() {
	const { sprigFunctions: functions, loadBcrypt } = await import("./sprig/index.ts");
	sprigFunctions = functions;
	return { functions, loadBcrypt };
}

/** The modules that are loaded on demand. Each is loaded if its `usedBy` pattern matches the text of a template. */
const lazyModules: readonly { readonly usedBy: RegExp; readonly load: () => Promise<unknown> }[] = [
	{ usedBy: /regex/i, load: loadRegex },
	{ usedBy: new RegExp(`\\b(?:${secretNames.join("|")})\\b`), load: loadSecretFunctions },
	// The Vault client must also be loaded up front, because V8 rejects the code cache of modules that are loaded after
	// the templates.
	{
		usedBy: /\b(?:secrets?|secretExists|pkiCert)\b/,
		load: () => import("../../lib/secrets/index.ts"),
	},
	{ usedBy: /parseYAML/, load: loadYaml },
	{ usedBy: /sprig_/, load: loadSprig },
	{ usedBy: /sprig_(?:bcrypt|htpasswd)/, load: async () => (await loadSprig()).loadBcrypt() },
];

/**
 * The context-dependent groups whose functions are not pure. Sprig and the environment group are not included, because
 * most of their functions depend only on their arguments.
 */
const impureFamilies = familyFactories.filter((make) => make !== environmentFunctions);

/** Functions in the other groups that have side effects, depend on more than their arguments, or change an argument. */
const impureNames = [
	...["call", "sockaddr", "spew_dump", "spew_printf", "mergeMap", "mergeMapWithOverride"],
	...["ago", "randInt", "shuffle", "set", "unset", "bcrypt", "htpasswd", "encryptAES"].map((name) => `sprig_${name}`),
	...["merge", "mustMerge", "mergeOverwrite", "mustMergeOverwrite"].map((name) => `sprig_${name}`),
];

let impure: ReadonlySet<string> | undefined;

/**
 * Returns whether a function (including Go's own) returns equal results for equal arguments and has no side effects.
 */
export function isPure(name: string): boolean {
	impure ??= new Set([
		...impureNames,
		...secretNames,
		// The families are only created to list their names, so the context can be empty.
		...impureFamilies.flatMap((make) => Object.keys(make({} as FunctionContext))),
	]);
	// The `sprig_gen...` functions generate random keys and certificates.
	return !impure.has(name) && !name.startsWith("sprig_gen");
}

/** Returns the names of all functions. */
export async function functionNames(): Promise<readonly string[]> {
	const factories = [...familyFactories, (await loadSprig()).functions];
	// None of these functions is called, so the context can be empty.
	return [...contextFreeFamilies, ...factories.map((make) => make({} as FunctionContext))]
		.flatMap(Object.keys)
		.concat(secretNames);
}

/**
 * Returns the functions for one template; call `preloadFunctions` first. Functions that match a glob in `denylist` fail
 * when they are called.
 */
export function createFunctions(context: FunctionContext, denylist: readonly string[]): Map<string, GoFunction> {
	const functions = new Map<string, GoFunction>();
	const loaded = [...familyFactories, sprigFunctions, secretFunctions].map((make) => make?.(context) ?? {});
	for (const family of [...contextFreeFamilies, ...loaded]) {
		for (const [name, call] of Object.entries(family)) functions.set(name, call);
	}

	const patterns = denylist.map((glob) => globExpression(glob, "shell"));
	for (const name of functions.keys()) {
		if (patterns.some((pattern) => pattern.test(name))) functions.set(name, disabledFunction);
	}
	return functions;
}

/**
 * Loads the packages that the functions in a template need. This must happen in advance, because the functions
 * themselves are synchronous.
 */
export async function preloadFunctions(text: string): Promise<void> {
	await Promise.all(lazyModules.filter(({ usedBy }) => usedBy.test(text)).map(({ load }) => load()));
}

const disabledFunction = goFunc("func(...any) (any, error)", () => {
	throw new Error("function is disabled");
});
