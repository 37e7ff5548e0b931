import { existsSync, readdirSync, readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { join } from "node:path";

/**
 * Checks the address that the hostname resolves to. If it is probably not the host's real address, returns the reason
 * as a clause that completes the warning "SERVICE is registered at ADDRESS, ...". `root` and `interfaces` are for
 * tests.
 */
export function findHostAddressWarning(
	address: string,
	root = "/",
	interfaces = networkInterfaces,
): string | undefined {
	if (address === "") return "because the host's name does not resolve";

	const isInContainer = [".dockerenv", "run/.containerenv"].some((path) => existsSync(join(root, path)));
	const devices = join(root, "sys/class/net");
	if (!isInContainer || !existsSync(devices)) return undefined;

	// If a bridge device is visible, this container uses the host's network, so its address is the host's.
	if (readdirSync(devices).some((name) => existsSync(join(devices, name, "bridge")))) return undefined;

	const isContainerAddress = Object.entries(interfaces()).some(
		([name, addresses = []]) => addresses.some((each) => each.address === address) && isVirtual(join(devices, name)),
	);
	return isContainerAddress ? "which belongs to the registrator's own container and not to the host" : undefined;
}

/** Returns whether a network device is linked to another one, as veth and macvlan devices are. */
function isVirtual(device: string): boolean {
	const read = (name: string) => readFileSync(join(device, name), "utf8");
	return existsSync(device) && read("iflink") !== read("ifindex");
}
