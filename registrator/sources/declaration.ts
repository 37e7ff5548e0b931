import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { replaceUnprintable } from "../mapping/names.ts";
import { unknownName } from "../reconcile/types.ts";
import { toInspectResponse } from "./declared.ts";

/**
 * A service that is declared in a source other than Docker (such as a Compose file), presented as a container. It holds
 * either the equivalent of Docker's inspect response, or the reason why the declaration cannot be read.
 */
export type Declaration = {
	readonly id: string;
	readonly name: string;
} & ({ readonly inspect: Readonly<Record<string, unknown>> } | { readonly problem: DiscoError });

/**
 * Parses one declared service. An error becomes that service's `problem` and does not affect other services. `where` is
 * the prefix for error messages.
 */
export function parseDeclaration(name: string, declared: unknown, where: string): Declaration {
	try {
		const inspect = toInspectResponse(name, declared, where);
		const id = String(inspect["Id"]);
		return { id, name: id, inspect };
	} catch (error) {
		return brokenDeclaration(name, declaredContainerName(declared), where, error);
	}
}

/**
 * Returns the declaration of a service that cannot be read. `containerName` is the declared name of its container. Pass
 * undefined if none is declared (the container then takes the service's `name`), or `unknownName` if the name is
 * unreadable too.
 */
export function brokenDeclaration(
	name: string,
	containerName: string | undefined,
	where: string,
	error: unknown,
): Declaration {
	// Wrap any other error, so that its message says where it occurred.
	if (errorCode(error) !== "SOURCE_INVALID" && errorCode(error) !== "SOURCE_UNREADABLE") {
		const problem = new DiscoError("SOURCE_INVALID", `${where}: ${errorMessage(error)}`, {
			cause: error,
			retryable: true,
		});
		return brokenDeclaration(name, containerName, where, problem);
	}

	const container = replaceUnprintable(containerName ?? name);
	// Several containers can have an unreadable name, so append the service's name to keep their IDs distinct.
	const id = container === unknownName ? `${unknownName}${name}` : container;
	return { id, name: container, problem: error as DiscoError };
}

/**
 * Returns the service's `container_name`: undefined if it is not set, or `unknownName` if it is not a string or a
 * number.
 */
function declaredContainerName(declared: unknown): string | undefined {
	if (typeof declared !== "object" || declared === null) return undefined;
	const { container_name: name } = declared as Readonly<Record<string, unknown>>;
	if (name === undefined || name === null || name === "") return undefined;
	return typeof name === "string" || typeof name === "number" ? String(name) : unknownName;
}
