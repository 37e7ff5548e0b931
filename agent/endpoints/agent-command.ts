import type { AgentAction } from "./endpoints.ts";

/** Returns the command that does the same on the agent's own machine. */
export function commandFor(program: "consul" | "disco", { kind, serviceId, enable, reason }: AgentAction): string {
	if (kind === "deregister") return `${program} services deregister ${flag("id", serviceId)}`;
	return [
		`${program} maint ${enable ? "-enable" : "-disable"}`,
		...(serviceId === "" ? [] : [flag("service", serviceId)]),
		...(enable && reason !== "" ? [flag("reason", reason)] : []),
	].join(" ");
}

/** Returns an option that a shell passes on unchanged, because users choose IDs and reasons. */
function flag(name: string, value: string): string {
	return `-${name}=${/^[\w.:/@%+-]+$/.test(value) ? value : `'${value.replaceAll("'", `'\\''`)}'`}`;
}
