import type { Container } from "../docker/container.ts";
import { metadataValue } from "./metadata.ts";
import { nameFromImage, replaceUnprintable, serviceId } from "./names.ts";
import type { MappingOptions } from "./options.ts";
import type { ResolvedPort } from "./resolve-addresses.ts";

export interface NamedPort extends ResolvedPort {
	readonly id: string;
	readonly name: string;
	/** The tag that marks a service as not using TCP: `udp` or `sctp`. */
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

	const countById = new Map<string, number>();
	for (const { id } of named) countById.set(id, (countById.get(id) ?? 0) + 1);
	return named.map((port) => (countById.get(port.id) === 1 ? port : withUniqueId(port)));
}

function nameService(resolved: ResolvedPort, container: Container, { owner, compat }: MappingOptions): NamedPort {
	const { port, metadata, routes, isRouted, needsSuffix } = resolved;
	const configuredName = metadataValue(metadata, "name");
	const name = configuredName ?? (isRouted ? routes?.name : undefined) ?? nameFromImage(container.image, compat);
	const id = metadataValue(metadata, "id") ?? serviceId(owner, container.name, port.innerPort, port.protocol);

	// A name that was set for this specific port gets no port suffix. In the original registrator this holds even if that
	// name is empty, in which case the image's name is used without a suffix.
	const hasPortSpecificName = (compat || configuredName !== undefined) && metadata.portSpecificKeys.has("name");
	const suffix = needsSuffix && !hasPortSpecificName ? `-${port.innerPort}` : "";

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
 * Makes an ID unique that several ports share, because the registry keeps only one service per ID. There are two cases:
 *
 * - A `SERVICE_ID` applies to several ports. The port is appended, followed by the protocol if that is not TCP.
 * - An SCTP and a TCP service have the same port, and therefore the same default ID. The SCTP service gets the suffix
 *   `:sctp` and the tag `sctp`.
 */
function withUniqueId(named: NamedPort): NamedPort {
	const { innerPort, protocol } = named.port;
	if (metadataValue(named.metadata, "id") === undefined)
		return protocol === "sctp" ? { ...named, id: `${named.id}:sctp`, protocolTag: "sctp" } : named;

	const id = `${named.id}-${innerPort}${protocol === "tcp" ? "" : `-${protocol}`}`;
	const warning = `SERVICE_ID ${named.id} applies to several ports; port ${innerPort} is registered as ${id}`;
	return { ...named, id, warnings: [...named.warnings, warning] };
}
