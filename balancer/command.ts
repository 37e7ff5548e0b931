import { existsSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { DiscoError, errorMessage } from "../lib/errors.ts";
import { findUserId, makeDirs } from "../lib/node/index.ts";
import { type FlagGroups, groupedFlagsHelp } from "../lib/options/flag-groups.ts";
import { type FlagSpecs, parseFlags } from "../lib/options/flags.ts";
import { optionSpecs } from "../template/config/index.ts";
import type { CommandDependencies } from "../template/program/balancer-plugin.ts";
import { builtIns, builtInTemplate } from "./proxy/built-in.ts";
import { RouteFiles } from "./proxy/files.ts";
import { type RoutesConfig, type RoutesLayer, routeSettings, routesConfig } from "./settings/index.ts";

export const balancerFlags = {
	...routeSettings,
	source: { kind: "string", placeholder: "path", usage: "Template to use instead of the built-in one" },
	destination: {
		kind: "string",
		placeholder: "path",
		usage: "Path of the rendered file (default: in the data directory)",
	},
	eject: {
		kind: "string",
		placeholder: "dir",
		usage: "Write the template and its configuration to this directory, and exit",
	},
} as const satisfies FlagSpecs;

const helpGroups: FlagGroups<typeof balancerFlags> = {
	"Common options": [
		"acme-email",
		"certificates",
		"data-dir",
		"http-port",
		"https-port",
		"trusted-proxies",
		"access-log",
	],
	"Certificate options": ["acme-*", "dns-provider", "dns-wait", "key-file"],
	"DNS record options": ["dns-records", "public-address"],
	"Listener options": [
		"bind",
		"tcp-ports",
		"link-port",
		"http3",
		"tls-ciphers",
		"proxy-protocol",
		"health-path",
		"wait-for-ports",
	],
	"Routing options": ["by-name", "names-only", "tags"],
	"Template options": ["partials", "eject", "source", "destination"],
	"Process options": ["kind", "program", "user"],
};

/**
 * Options whose environment variables begin with `DISCO_BALANCER_` instead of `DISCO_`, because a name such as
 * `DISCO_DATA_DIR` could also refer to the agent or the container.
 */
const ambiguousFlags = new Set([
	"data-dir",
	"kind",
	"bind",
	"user",
	"program",
	"tags",
	"wait-for-ports",
	"source",
	"destination",
]);

export const helpText = () => `Usage: disco-template balancer [options]

  Run HAProxy or nginx, and serve each service over HTTPS at the addresses in its Meta key "route".

${groupedFlagsHelp(balancerFlags, helpGroups)}

Each option has an environment variable, such as DISCO_ACME_EMAIL. The prefix is DISCO_BALANCER_ for
${[...ambiguousFlags].map((name) => `-${name}`).join(", ")}.
The options of disco-template, such as -consul-addr and -http, also work.
Credentials can only be set in variables, such as CF_DNS_API_TOKEN, or DISCO_ACME_EAB_KID and
DISCO_ACME_EAB_HMAC.
`;

/**
 * Implements `disco-template balancer`: writes the built-in template and a configuration for it, then runs them like
 * any other template.
 */
export async function balancerCommand(
	args: readonly string[],
	{ variables, print, render }: CommandDependencies,
): Promise<number> {
	const {
		values: commandLineValues,
		inOrder,
		rest: positionals,
		help: wantsHelp,
	} = parseFlags(args, { ...optionSpecs, ...balancerFlags });
	if (wantsHelp) {
		print(helpText());
		return 0;
	}
	if (positionals.length > 0)
		throw new DiscoError("FLAG_ARGUMENT", `extra argument "${positionals[0]}"; options are written as -name value`);

	// Flags on the command line take precedence over environment variables.
	const values = { ...parseFlags(flagsFromVariables(variables), balancerFlags).values, ...commandLineValues };
	const routesBlock = buildRoutesBlock(values);
	const config = validateSettings(routesBlock);
	const { kind, partialsDir } = config;
	const builtIn = builtIns[kind];

	const files = new RouteFiles(config);
	const dir = values.eject === undefined ? files.paths.run : resolve(values.eject);
	const [templatePath, configPath] = [join(dir, `${kind}.ctmpl`), join(dir, "balancer.hcl")];
	const source = resolve(values.source ?? templatePath);
	const renderedPath = resolve(values.destination ?? join(files.paths.run, builtIn.file));

	// Generate the configuration for disco-template.
	const program = values.program ?? findProgram(kind);
	const blocks = builtIn.blocks({ program, file: renderedPath, master: files.paths.master });
	const partials = partialsDir === undefined ? undefined : [join(partialsDir, "*.tpl")];
	// The built-in template for `-by-name` relies on the `haproxy` block to change servers without a reload.
	const needsHaproxyBlock = config.byName && !values.source;
	const configText = [
		formatHclBlock("routes", { ...routesBlock, program, config: renderedPath }),
		formatHclBlock("template", { source, destination: renderedPath, perms: "0600", partials, ...blocks.template }),
		...(needsHaproxyBlock ? [formatHclBlock("haproxy", { socket: files.paths.socket, config: renderedPath })] : []),
		formatHclBlock("exec", blocks.exec),
		partials === undefined ? "" : "watch_templates = true\n",
	].join("\n");

	if (values.eject !== undefined) {
		rejectExistingFiles([templatePath, configPath]);
		makeDirs(dir);
	}

	files.prepare();
	for (const [name, content] of Object.entries(builtIn.others)) writeFileSync(join(files.paths.run, name), content);
	if (values.source === undefined) writeFileSync(source, builtInTemplate(config));
	writeFileSync(configPath, `${configText.trimEnd()}\n`, { mode: 0o600 });

	if (values.eject !== undefined) {
		print(`Wrote ${source}. Run it with:\n\n  disco-template -config ${configPath}\n`);
		return 0;
	}

	// Pass the flags that belong to disco-template itself, such as -consul-addr, on to it.
	const forwardedFlags = inOrder
		.filter(({ name }) => !Object.hasOwn(balancerFlags, name))
		.map(({ name, alias = name, text }) => `-${alias}=${text}`);
	return render(["-config", configPath, ...forwardedFlags]);
}

/** Keeps `-eject` from overwriting files that the user may have edited. Error: `FILE_EXISTS`. */
function rejectExistingFiles(paths: readonly string[]): void {
	const existingPath = paths.find((path) => existsSync(path));
	if (existingPath !== undefined)
		throw new DiscoError("FILE_EXISTS", `${existingPath} already exists; move it, or choose another directory`);
}

/**
 * Converts environment variables to flags, such as `DISCO_ACME_EMAIL` to `-acme-email`. `-eject` cannot be set this
 * way.
 */
function flagsFromVariables(variables: CommandDependencies["variables"]): readonly string[] {
	return Object.keys(balancerFlags).flatMap((name) => {
		const prefix = ambiguousFlags.has(name) ? "DISCO_BALANCER_" : "DISCO_";
		const value = variables[`${prefix}${name.toUpperCase().replaceAll("-", "_")}`]?.trim();
		return value && name !== "eject" ? `-${name}=${value}` : [];
	});
}

/**
 * Converts flag values to the settings of the `routes` block, and fills in the defaults that depend on this machine.
 */
function buildRoutesBlock(values: Readonly<Record<string, unknown>>): RoutesLayer {
	const isRoot = process.getuid?.() === 0;
	const users = values["kind"] === "nginx" ? ["nginx", "www-data"] : ["haproxy"];
	const defaults: Readonly<Record<string, unknown>> = {
		"data-dir": isRoot ? "/var/lib/disco-balancer" : join(homedir(), ".local/share/disco-balancer"),
		bind: existsSync("/proc/net/if_inet6") ? ["0.0.0.0", "::"] : undefined,
		user: isRoot ? (users.find((name) => findUserId(name) !== undefined) ?? "nobody") : undefined,
	};

	return Object.fromEntries(
		Object.entries(routeSettings).map(([name, { placeholder }]) => {
			const value = values[name] ?? defaults[name];
			// A flag that can be repeated also accepts several values, separated by commas or spaces.
			if (Array.isArray(value)) return [name, value.join(",").match(/[^\s,]+/g) ?? []];
			const isPath = typeof value === "string" && (placeholder === "path" || placeholder === "dir");
			return [name, isPath ? resolve(value) : value];
		}),
	);
}

/** Validates the settings. Error: `FLAG_VALUE_INVALID`, which names the option instead of its configuration key. */
function validateSettings(settings: RoutesLayer): RoutesConfig {
	try {
		// `config` (the path of the rendered file) is required, but it is not known yet.
		return routesConfig({ ...settings, config: "unused" });
	} catch (error) {
		// Turn "routes.data_dir" into "option -data-dir".
		const toOption = (key: string) => `option -${key.slice("routes.".length).replaceAll("_", "-")}`;
		const text = errorMessage(error).replace(/^routes\.\w+/, toOption);
		throw new DiscoError("FLAG_VALUE_INVALID", text, { cause: error });
	}
}

/**
 * Finds the HAProxy or nginx executable. It also searches the sbin directories, where packages install these programs,
 * because an ordinary user's PATH does not include them.
 */
function findProgram(kind: string): string {
	const dirs = [...(process.env["PATH"] ?? "").split(":"), "/usr/local/sbin", "/usr/sbin"];
	return dirs.map((dir) => resolve(dir, kind)).find((path) => existsSync(path)) ?? kind;
}

/** Formats an HCL block. Dollar signs are escaped, because HCL treats `${` in a string specially. */
function formatHclBlock(name: string, keys: Readonly<Record<string, unknown>>): string {
	const lines = Object.entries(keys)
		.filter(([, value]) => value !== undefined)
		.map(([key, value]) => `\t${key.replaceAll("-", "_")} = ${JSON.stringify(value).replaceAll("$", "\\u0024")}\n`);
	return `${name} {\n${lines.join("")}}\n`;
}
