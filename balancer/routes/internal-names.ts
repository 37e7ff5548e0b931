import { projectKey } from "../../protocol/catalog/container-instances.ts";
import type { RouteAddress } from "../../protocol/routes/index.ts";
import type { RouteInstance } from "./instance.ts";

/** Returns the Compose project of an instance with an internal name; undefined outside Compose. */
export function projectOf({ Meta }: RouteInstance): string | undefined {
	return /^\w[\w.-]*$/.exec(Meta[projectKey] ?? "")?.[0];
}

export function isInternalHttpName({ scheme, host }: RouteAddress): boolean {
	return scheme.startsWith("http") && host.endsWith(".internal") && !host.startsWith("*");
}
