import { hash } from "node:crypto";

/** A part of the reserved 240.0.0.0/4. Service meshes and overlay networks prefer its beginning. */
export const leaseRange = "244.0.0.0/6";
const firstOctet = 244;

/** The lease that leads back to this machine, for the test of the table. */
export const testLease = "247.255.255.254";

const candidatesMax = 8;

/**
 * Returns the leases that a container may have in a network, in order of preference. They depend only on the key, so a
 * container gets the same lease after a restart or a reboot.
 */
export function listCandidates(key: string): readonly string[] {
	const digest = hash("sha256", key, "buffer");
	const candidates = Array.from({ length: candidatesMax }, (_, number) => {
		const [first = 0, ...others] = digest.subarray(4 * number, 4 * number + 4);
		return [firstOctet + (first & 3), ...others].join(".");
	});
	return candidates.filter((lease) => lease !== testLease);
}

/** Returns whether a route's destination claims a part of the range. VPNs use shorter prefixes as a default route. */
export function claimsRange(destination: string): boolean {
	const [address = "", length = "32"] = destination.split("/");
	const ignoredBits = 8 - Math.min(6, Number(length));
	return Number(length) >= 4 && Number.parseInt(address, 10) >> ignoredBits === firstOctet >> ignoredBits;
}
