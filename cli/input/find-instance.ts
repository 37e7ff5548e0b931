import type { Client } from "../../client/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { oneLine } from "../../lib/terminal/columns.ts";
import { containerKey } from "../../protocol/catalog/container-instances.ts";
import { unknownServiceError } from "../output/unknown-service.ts";

export interface FoundInstance {
	readonly node: string;
	readonly service: { readonly ID: string; readonly Meta: Readonly<Record<string, string>> | null };
}

/**
 * Finds an instance by a name that states its node: `CONTAINER@NODE`, `ID@NODE`, or an ID that begins with `NODE:`. It
 * never searches all nodes, because each of them may have another instance with the same ID.
 *
 * Errors: `SERVICE_UNKNOWN`, and `ARGUMENT_INVALID` for a container with several instances.
 */
export async function findInstanceByName(client: Client, name: string): Promise<FoundInstance> {
	const [, ownName, namedNode] = /^(.+)@([^@]+)$/s.exec(name) ?? [];
	const node = namedNode ?? /^([^:]+):/.exec(name)?.[1];
	const entry = node === undefined ? undefined : (await client.catalog.node(node)).value;

	const services = Object.values(entry?.Services ?? {});
	const withId = services.filter(({ ID }) => ID === (ownName ?? name));
	const ofContainer = services.filter(({ Meta }) => ownName && Meta?.[containerKey]?.split(":").at(-1) === ownName);
	const [service, ...others] = withId.length > 0 ? withId : ofContainer;

	if (entry === undefined && namedNode !== undefined)
		throw new DiscoError("SERVICE_UNKNOWN", oneLine(`no node "${namedNode}" is visible; "disco members" lists them`));
	if (entry === undefined) throw await unknownServiceError(client, name);
	if (service === undefined) {
		const text = `node "${node}" has no instance "${name}"; "disco services NAME" lists the instances of a service`;
		throw new DiscoError("SERVICE_UNKNOWN", oneLine(text));
	}
	if (others.length > 0) {
		const ids = ofContainer.map(({ ID }) => ID).join(", ");
		throw new DiscoError("ARGUMENT_INVALID", oneLine(`${name} has several instances; name one of ${ids}`));
	}
	return { node: entry.Node.Node, service };
}
