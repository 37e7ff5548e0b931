import { isPublicAddress } from "./machine-addresses.ts";

/**
 * Explains why a container in a disco-edge cluster is registered with its machine's address and port 0, and how to fix
 * that. `machine` is that address, and `innerPort` is the port inside the container.
 */
export function portZeroAdvice(service: string, machine: string, innerPort: string): string {
	return (
		`${service} has port 0, because other machines cannot reach a container's bridge address; ` +
		`give it an internal route (SERVICE_${innerPort}_ROUTE=http://${service}.internal), ` +
		`or publish the port on the private address (${publishOption(machine, innerPort)})`
	);
}

/** Returns the option of `docker run` that publishes a container's port on the machine with the address `machine`. */
export function publishOption(machine: string, innerPort: string): string {
	// Suggest the machine's address only if it is a private IPv4 address. Otherwise, show a placeholder.
	const address = isPublicAddress(machine) || machine.includes(":") ? "PRIVATE_ADDRESS" : machine;
	return `-p ${address}::${innerPort}`;
}
