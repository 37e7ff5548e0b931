import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { isLoopbackIp } from "../../../lib/net/loopback.ts";
import { listeningFailure } from "../../../lib/node/listening-failure.ts";
import type { DevOptions } from "./options.ts";

/**
 * The route of the sample service. A host such as `api.localhost` would count as a protection, so the user's own
 * templates would skip the service. The path leaves the rest of `localhost` to the default service and to other routes.
 */
export const sampleRoute = "http://localhost/demo";

export const installAdvice = 'Install HAProxy, for example with "sudo apt install haproxy" or "brew install haproxy"';

/**
 * Returns why the balancer serves only the names of services and what to do about it, or an empty string if it also
 * serves routes. `version` is that of HAProxy, and is empty if HAProxy is not installed.
 */
export function explainMissingRoutes(
	{ address, template }: Pick<DevOptions, "address" | "template">,
	version: string,
): string {
	if (version === "") return `Routes need HAProxy, which is not installed. ${installAdvice}, and restart disco dev.`;

	const [major = 0, minor = 0] = version.split(".").map(Number);
	if (major < 2 || (major === 2 && minor < 6))
		return `Routes need HAProxy 2.6 or newer, but this is ${version}. Upgrade it, and restart disco dev.`;

	if (template !== undefined) return "Routes need the built-in template. Restart disco dev without -template.";
	if (!isLoopbackIp(address)) return "Routes are served only on a loopback address. Restart disco dev without -bind.";
	return "";
}

/** Matches the balancer's settings that would open more ports, contact a CA or DNS provider, or read real keys. */
const productionSettingPattern =
	/^DISCO_(ACME_|DNS_|PUBLIC_ADDRESS|TCP_PORTS|HTTP3|LINK_PORT|CERTIFICATES|KEY_FILE|BALANCER_TAGS|NAMES_ONLY)/;

/** Returns an empty value for each such variable, so that the balancer does not inherit it. */
export function clearProductionSettings(env: Readonly<Record<string, string | undefined>>): Record<string, string> {
	const names = Object.keys(env).filter((name) => productionSettingPattern.test(name));
	return Object.fromEntries(names.map((name) => [name, ""]));
}

/**
 * Returns the port for HTTPS: `previous` if it is still free, or else one that the system chooses. A usual port such as
 * 8443 is avoided, because the developer's own application may need it.
 */
export async function chooseHttpsPort(address: string, previous: number): Promise<number> {
	if (previous !== 0 && (await listeningFailure(address, previous)) === undefined) return previous;

	const server = createServer().listen(0, address);
	await once(server, "listening");
	const { port } = server.address() as AddressInfo;
	await once(server.close(), "close");
	return port;
}
