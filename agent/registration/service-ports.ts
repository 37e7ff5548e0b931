import type { DiscoError } from "../../lib/errors.ts";
import { boolean, type Decoded, type Decoder, integer, listOf, objectOf, text } from "../../lib/json/index.ts";
import type { ServicePort } from "../state/index.ts";

const shape = { Name: text, Port: integer, Default: boolean } as const;
type PortFields = Decoded<typeof shape>;

/** Decodes a service's `Ports`, a list of named ports. */
export const portsField: Decoder<readonly PortFields[]> = listOf(objectOf(shape));

/**
 * Returns a service's ports. If there are named ports, the default one is also the service's `port`, for clients that
 * support only one port. Invalid ports throw the error that `createError` returns.
 */
export function parseServicePorts(
	{ Port: port = 0, Ports: portFields = [] }: { readonly Port?: number; readonly Ports?: readonly PortFields[] },
	createError: (message: string) => DiscoError,
): { readonly port: number; readonly ports?: readonly ServicePort[] } {
	if (portFields.length === 0) return { port };

	const ports = portFields.map((each) => ({
		name: each.Name ?? "",
		port: each.Port ?? 0,
		isDefault: each.Default ?? false,
	}));

	const names = new Set<string>();
	for (const each of ports) {
		if (each.name.trim() === "") throw createError("Invalid Ports: Name cannot be empty");
		if (each.port <= 0) throw createError(`Invalid Ports: port ${quote(each.name)} must be greater than 0`);
		if (names.has(each.name)) throw createError(`Invalid Ports: the name ${quote(each.name)} must be unique`);
		names.add(each.name);
	}

	const [defaultPort, secondDefault] = ports.filter(({ isDefault }) => isDefault);
	if (defaultPort === undefined) throw createError("Invalid Ports: one port must have Default set to true");
	if (secondDefault !== undefined) throw createError("Invalid Ports: only one port may have Default set to true");
	// Responses contain both `Port` and `Ports`, and clients may send them back, so the two are allowed together if they
	// agree.
	if (port !== 0 && port !== defaultPort.port) throw createError("Cannot set both Port and Ports; omit Port");
	return { port: defaultPort.port, ports };
}

function quote(name: string): string {
	return JSON.stringify(name);
}
