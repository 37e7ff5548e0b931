/** Decides which services run on which machines, from the Compose file's `x-disco` and from `-H`. Does no I/O. */
import { toFields } from "../../lib/json/record-fields.ts";
import { plainYaml, readYaml } from "../../lib/yaml/index.ts";
import { deployError } from "../errors.ts";

type Addresses = readonly string[];

/** The machines that the Compose file names. */
export interface Placement {
	readonly project: Addresses | undefined;
	readonly services: ReadonlyMap<string, Addresses>;
}

/** A Docker host of one command. */
export interface Place {
	/** Undefined for the host that the docker command uses. */
	readonly address: string | undefined;
	/** The selected services that belong on other machines. */
	readonly skipped: readonly string[];
}

/**
 * Reads the `x-disco` blocks from the YAML of `docker compose config`, because its JSON omits those of services. Other
 * lines are dropped first, because some versions of Compose print invalid YAML for a command.
 */
export function parsePlacement(printed: string): Placement {
	const blocks = printed.replaceAll("$$", "$").split(/^(?=\S)/m);
	const findBlock = (key: string) => blocks.find((block) => block.startsWith(`${key}:`));

	const services = (findBlock("services") ?? "").split(/^(?= {2}\S)/m).flatMap((service) => {
		const name = /^ {2}["']?([\w.-]+)/.exec(service)?.[1];
		const own = service.split(/^(?= {4}\S)/m).find((field) => field.startsWith("    x-disco:"));
		return name === undefined || own === undefined ? [] : [[name, parseHosts(own, `x-disco of ${name}`)] as const];
	});

	const block = findBlock("x-disco");
	return { project: block === undefined ? undefined : parseHosts(block, "x-disco"), services: new Map(services) };
}

function parseHosts(block: string, subject: string): Addresses {
	const { hosts, ...others } = toFields(toFields(plainYaml(readYaml(block)))["x-disco"]);
	const [unknownKey] = Object.keys(others);
	if (unknownKey !== undefined) throw deployError(`${subject} has the unknown key ${unknownKey}; it takes only hosts`);

	// Docker would take a bare name for an unencrypted TCP address.
	const isAddress = (host: unknown) => typeof host === "string" && /^[a-z]+:\/\/\S+$/.test(host);
	if (!Array.isArray(hosts) || hosts.length === 0 || !hosts.every(isAddress))
		throw deployError(`${subject} needs a list of Docker hosts, such as hosts: [ssh://m1, ssh://m2]`);
	return [...new Set<string>(hosts)];
}

/**
 * Returns the hosts for the `selected` services. `-H` replaces the project's list. A service with a list of its own
 * stays off other machines even then, unless the command line has `named` it.
 */
export function choosePlaces(
	{ project, services }: Placement,
	selected: readonly string[],
	{ flagged, named }: Readonly<Record<"flagged" | "named", readonly string[]>>,
): readonly Place[] {
	const hasFlags = flagged.length > 0;
	const listHosts = (name: string) => {
		if (hasFlags) return named.includes(name) ? flagged : (services.get(name) ?? flagged);
		return services.get(name) ?? project;
	};

	const addresses = hasFlags ? flagged : [...new Set(selected.flatMap((name) => listHosts(name) ?? []))];
	if (addresses.length === 0) return [{ address: undefined, skipped: [] }];

	const unplaced = selected.find((name) => listHosts(name) === undefined);
	if (unplaced !== undefined)
		throw deployError(
			`other services name their machines, but ${unplaced} does not; add x-disco.hosts for the project`,
		);

	return addresses.map((address) => ({
		address,
		skipped: selected.filter((name) => !listHosts(name)?.includes(address)),
	}));
}
