import { shellWord } from "../../lib/text/shell.ts";
import type { AgentAction } from "./endpoints.ts";

/** Returns the shell command that performs the action on the agent's own machine. */
export function formatActionCommand(
	program: "consul" | "disco",
	{ kind, serviceId, enable, reason, weight }: AgentAction,
): string {
	if (kind === "weight") return `${program} services weight ${shellWord(serviceId)} ${weight}`;
	if (kind === "deregister") return `${program} services deregister ${formatFlag("id", serviceId)}`;

	const words = [`${program} maint ${enable ? "-enable" : "-disable"}`];
	if (serviceId !== "") words.push(formatFlag("service", serviceId));
	if (enable && reason !== "") words.push(formatFlag("reason", reason));
	return words.join(" ");
}

/** Formats a flag and quotes its value for the shell if necessary, because IDs and reasons come from users. */
function formatFlag(name: string, value: string): string {
	return `-${name}=${shellWord(value)}`;
}
