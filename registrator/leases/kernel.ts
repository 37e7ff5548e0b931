/** An interface of this machine. Podman reuses names, but the kernel does not reuse the index. */
export interface Device {
	readonly name: string;
	readonly index: number;
}

/** The route that makes a lease work. The kernel deletes it together with the device. */
export interface LeaseRoute {
	readonly lease: string;
	/** The container's interface on the bridge. */
	readonly device: Device;
	/** The address to which the lease is translated. */
	readonly address: string;
	/** This machine's address on the bridge. */
	readonly gateway: string;
}

export interface Bridge {
	readonly name: string;
	readonly gateway: string;
}

/** The operations on this machine's network that leases need. Those that run a program fail with `LEASES_FAILED`. */
export interface LeaseKernel {
	/** Returns whether this network has Docker's default bridge. */
	hasDockerBridge(): boolean;
	/** Returns the bridge on which a container with this address is. */
	findBridge(address: string): Bridge | undefined;
	/** Returns the interface on which a bridge has recently seen a MAC address. */
	findDevice(bridge: string, mac: string): Device | undefined;
	/** Prompts a container to send a packet, so that its bridge learns its MAC address. */
	probe(address: string): Promise<void>;
	exists(device: Device): boolean;
	/** Returns a text that changes with the machine's ordinary routes. It runs no program. */
	summarizeRoutes(): string;
	/** Returns the routes of all leases, and the destination of a route of somebody else in their range. */
	readRoutes(): Promise<{ readonly routes: readonly LeaseRoute[]; readonly conflict: string | undefined }>;
	/** Adds the routes whose devices still exist. */
	addRoutes(routes: readonly LeaseRoute[]): Promise<void>;
	/** Replaces the table's rules and entries in one transaction. */
	writeTable(routes: readonly LeaseRoute[]): Promise<void>;
	/** Adds entries. It fails if the table is missing, or has another address for one of them. */
	extendTable(routes: readonly LeaseRoute[]): Promise<void>;
	removeTable(): Promise<void>;
	/** Reports each change of the firewall until `signal` is aborted. Resolves with the reason why it has ended. */
	watchFirewall(onChange: (isTableLost: boolean) => void, signal: AbortSignal): Promise<string>;
	/** Returns whether a connection to `target` arrives at this machine's address `own`. */
	arrives(target: string, own: string, signal: AbortSignal): Promise<boolean>;
}
