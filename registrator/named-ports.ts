import type { Container } from "./container.ts";
import { isOff, type MetadataSpelling, metadataOfPort, metadataValue, namedPorts } from "./metadata.ts";
import type { ServicePort } from "./ports.ts";

/**
 * Returns the TCP ports that exist only because `SERVICE_<port>_NAME` or `_REGISTER` names them. The host's side of a published port does not
 * count, because nothing listens at that number in the container.
 */
export function impliedPorts(
	container: Container,
	known: readonly ServicePort[],
	spelling: MetadataSpelling,
): number[] {
	const taken = new Set(known.flatMap(({ innerPort, binding }) => [innerPort, binding?.hostPort]));
	const named = namedPorts(container, spelling, (key) => key === "name" || key === "register");

	return named.filter((innerPort) => {
		const metadata = metadataOfPort(container, { innerPort, protocol: "tcp" }, spelling);
		const own = (key: string) => (metadata.ofPort.has(key) ? metadataValue(metadata, key) : undefined);
		const isWanted = own("name") !== undefined || !isOff(own("register") ?? "false");
		return isWanted && !taken.has(innerPort);
	});
}
