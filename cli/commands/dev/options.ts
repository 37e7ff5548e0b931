import { existsSync } from "node:fs";
import { isIP } from "node:net";
import { delimiter, dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { DiscoError } from "../../../lib/errors.ts";
import type { FlagSpecs, parseFlags } from "../../../lib/options/flags.ts";

export const devFlags = {
	bind: { kind: "string", usage: "Address for all programs (default: 127.0.0.1)", placeholder: "address" },
	"http-port": {
		kind: "int",
		usage: "Port of the agent's HTTP API and web UI (default: 8500)",
		placeholder: "port",
	},
	"dns-port": { kind: "int", usage: "Port of the agent's DNS server (default: 8600)", placeholder: "port" },
	"proxy-port": { kind: "int", usage: "Port that HAProxy listens on (default: 8080)", placeholder: "port" },
	template: {
		kind: "string",
		usage: "Template for haproxy.cfg (default: the balancer's built-in template)",
		placeholder: "path",
	},
	folder: {
		kind: "string",
		usage: "Directory for the rendered file, removed on exit (default: .disco)",
		placeholder: "path",
	},
	haproxy: {
		kind: "string",
		usage: "Path to HAProxy (default: haproxy on the PATH, or in /usr/local/sbin or /usr/sbin)",
		placeholder: "program",
	},
} as const satisfies FlagSpecs;

/** The options of `disco dev`. */
export interface DevOptions {
	readonly address: string;
	readonly httpPort: number;
	readonly dnsPort: number;
	readonly proxyPort: number;
	readonly template: string | undefined;
	/** An absolute path. */
	readonly dir: string;
	readonly haproxy: string;
	/** The path to `dist/disco-template.js`. */
	readonly templateProgram: string;
	/** The path to `examples/dev/api.mjs`. */
	readonly serviceProgram: string;
}

/**
 * Parses the options. `path` is the value of PATH.
 *
 * Errors: `FLAG_VALUE_INVALID`, `FILE_MISSING` (names the missing file and how to get it).
 */
export function parseDevOptions(
	values: ReturnType<typeof parseFlags<typeof devFlags>>["values"],
	path = "",
): DevOptions {
	const address = values.bind ?? "127.0.0.1";
	if (isIP(address) === 0)
		throw new DiscoError("FLAG_VALUE_INVALID", `option -bind: "${address}" is not an IP address`);

	// This code runs as one of dist/disco.*.js, next to the other programs. The examples are in the parent directory.
	const dist = dirname(fileURLToPath(import.meta.url));
	const examples = join(dist, "..", "examples");

	return {
		address,
		httpPort: requirePort("http-port", values["http-port"] ?? 8500),
		dnsPort: requirePort("dns-port", values["dns-port"] ?? 8600),
		proxyPort: requirePort("proxy-port", values["proxy-port"] ?? 8080),
		template: values.template && requireFile("template", resolve(values.template), "check -template"),
		dir: resolve(values.folder ?? ".disco"),
		haproxy: values.haproxy ?? findHaproxy(path),
		templateProgram: requireFile("program", join(dist, "disco-template.js"), "build it with: npm run build"),
		serviceProgram: requireFile(
			"sample service",
			join(examples, "dev", "api.mjs"),
			"it is part of disco's package, so reinstall disco",
		),
	};
}

/**
 * Returns the command for HAProxy. If it is not on the PATH, this searches the directories in which distributions
 * install it, which are often only on root's PATH.
 */
function findHaproxy(path: string): string {
	const containsHaproxy = (dir: string) => existsSync(join(dir, "haproxy"));
	if (path.split(delimiter).some(containsHaproxy)) return "haproxy";

	const dir = ["/usr/local/sbin", "/usr/sbin", "/sbin"].find(containsHaproxy);
	return dir === undefined ? "haproxy" : join(dir, "haproxy");
}

function requirePort(flag: string, value: number): number {
	if (value < 1 || value > 65535)
		throw new DiscoError("FLAG_VALUE_INVALID", `option -${flag}: ${value} is not a port (1 to 65535)`);
	return value;
}

function requireFile(description: string, path: string, advice: string): string {
	if (!existsSync(path)) throw new DiscoError("FILE_MISSING", `${description} ${path} does not exist; ${advice}`);
	return path;
}
