import type { CommandIo } from "../../command.ts";

/** The agent's data directory in the disco-edge image. */
export const edgeAgentDir = "/data/agent";
/** The value of XDG_CONFIG_HOME in the disco-edge image, which no other image has. */
const configDir = `${edgeAgentDir}/config`;
export const edgeProfileFile = `${configDir}/disco/profile.json`;

/** Returns whether this is the configuration of the disco-edge image, or of a container that was created from it. */
export function isEdgeImage({ Env }: { readonly Env?: readonly string[] | null }): boolean {
	return Env?.includes(`XDG_CONFIG_HOME=${configDir}`) === true;
}

/** Returns whether the command runs in a disco-edge container, as with `docker exec`. */
export function runsInEdge(env: CommandIo["env"]): boolean {
	return env["XDG_CONFIG_HOME"] === configDir;
}
