import type { Client, ReadOptions } from "../../client/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { oneLine } from "../../lib/terminal/columns.ts";
import { nearest } from "../../lib/text/nearest.ts";
import { missingServiceAdvice } from "../../protocol/catalog/container-instances.ts";

const idsMax = 5;

/**
 * Returns the error for an unknown service ID. It lists the registered IDs, because users often pass a service's name
 * instead of its ID.
 */
export async function unknownServiceError(client: Client, id: string): Promise<DiscoError> {
	const registered = Object.values(await client.agent.services());
	const withThatName = registered.filter(({ Service }) => Service === id);
	const ids = (withThatName.length > 0 ? withThatName : registered).map(({ ID }) => ID);

	const idList = `${ids.slice(0, idsMax).join(", ")}${ids.length > idsMax ? " ..." : ""}`;
	const otherIds = ids.length === 0 ? "" : `; this agent has ${idList}`;
	const hint =
		withThatName.length > 0
			? `service ${id} is registered here as ${idList}`
			: `services belong to the agent where they were registered${otherIds}`;

	return new DiscoError(
		"SERVICE_UNKNOWN",
		`this agent has no service with the ID ${JSON.stringify(id)} (404); ${hint}`,
	);
}

/** Returns a "did you mean" suggestion, or undefined if no name is similar. */
function suggestService(typed: string, names: readonly string[]): string | undefined {
	const byLowercaseName = new Map(names.map((name) => [name.toLowerCase(), name]));
	const lowercaseTyped = typed.toLowerCase();
	const similar =
		nearest(lowercaseTyped, byLowercaseName.keys()) ??
		[...byLowercaseName.keys()].find((each) => lowercaseTyped.length > 2 && each.includes(lowercaseTyped));
	return similar === undefined ? undefined : `did you mean "${oneLine(byLowercaseName.get(similar) ?? "")}"?`;
}

/**
 * Returns the error message for a service name that is not in the catalog, or undefined if the service exists. The
 * message suggests a similar name, or else ends with `fallbackAdvice`.
 */
export async function describeMissingService(
	client: Client,
	name: string,
	{ read = {}, fallbackAdvice }: { readonly read?: ReadOptions; readonly fallbackAdvice?: string | undefined } = {},
): Promise<string | undefined> {
	const { value, filteredByAcls } = await client.catalog.services(read);
	const names = Object.keys(value);
	if (names.some((each) => each.toLowerCase() === name.toLowerCase())) return undefined;

	const advice = suggestService(name, names) ?? fallbackAdvice ?? "run disco services to list them all";
	const message = `no service "${oneLine(name)}" is ${filteredByAcls ? "visible to this token" : "registered"}; ${advice}`;
	if (filteredByAcls || advice === fallbackAdvice) return message;

	return `${message}${message.endsWith("?") ? "" : "."} ${missingServiceAdvice}`;
}
