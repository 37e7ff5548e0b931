import type { Container } from "../docker/container.ts";
import { metadataValue } from "./metadata.ts";
import { nameFromImage, replaceUnprintable, serviceId } from "./names.ts";
import type { MappingOptions } from "./options.ts";
import type { ResolvedPort } from "./resolve-addresses.ts";

export interface NamedPort extends ResolvedPort {
	readonly id: string;
	readonly name: string;
	/** The tag that distinguishes the service from a TCP service. */
	readonly protocolTag: string | undefined;
}

/** Gives each port the name of its service, and an ID that is unique within the container. */
export function nameServices(
	ports: readonly ResolvedPort[],
	container: Container,
	options: MappingOptions,
): readonly NamedPort[] {
	const named = ports.map((port) => nameService(port, container, options));
	if (options.compat) return named;

	const uses = new Map<string, number>();
	for (const { id } of named) uses.set(id, (uses.get(id) ?? 0) + 1);
	return named.map((port) => (uses.get(port.id) === 1 ? port : withUniqueId(port)));
}

function nameService(resolved: ResolvedPort, container: Container, { owner, compat }: MappingOptions): NamedPort {
	const { port, metadata, routes, isRouted, needsSuffix } = resolved;
	const givenName = metadataValue(metadata, "name");
	const name = givenName ?? (isRouted ? routes?.name : undefined) ?? nameFromImage(container.image, compat);
	const id = metadataValue(metadata, "id") ?? serviceId(owner, container.name, port.innerPort, port.protocol);

	// In the original registrator, even an empty name for the port counts as set, so the image's name gets no suffix.
	const hasOwnName = (compat || givenName !== undefined) && metadata.portSpecificKeys.has("name");
	const suffix = needsSuffix && !hasOwnName ? `-${port.innerPort}` : "";

	const clean = (text: string) => (compat ? text : replaceUnprintable(text));
	const warnings = [name, id]
		.filter((text) => clean(text) !== text)
		.map(
			(text) =>
				`${JSON.stringify(text)} contains characters that are not allowed in URLs; registered as ${clean(text)}`,
		);

	return {
		...resolved,
		id: clean(id),
		name: clean(name) + suffix,
		protocolTag: port.protocol === "udp" ? "udp" : undefined,
		warnings: [...warnings, ...resolved.warnings],
	};
}

/**
 * Changes an ID that several ports share, because the registry keeps only one service per ID.
 *
 * A general `SERVICE_ID` applies to all ports, so the port is appended to it, followed by the protocol if that is not
 * TCP. Without `SERVICE_ID`, only SCTP and TCP services on the same port share an ID. Only in that case does the SCTP
 * service get the suffix `:sctp` and the tag `sctp`.
 */
function withUniqueId(named: NamedPort): NamedPort {
	const { innerPort, protocol } = named.port;
	if (metadataValue(named.metadata, "id") === undefined)
		return protocol === "sctp" ? { ...named, id: `${named.id}:sctp`, protocolTag: "sctp" } : named;

	const id = `${named.id}-${innerPort}${protocol === "tcp" ? "" : `-${protocol}`}`;
	const warning = `SERVICE_ID ${named.id} applies to several ports; port ${innerPort} is registered as ${id}`;
	return { ...named, id, warnings: [...named.warnings, warning] };
}
