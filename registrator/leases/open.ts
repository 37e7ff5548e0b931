import type { Clock } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import { ownNetworkId } from "../../lib/node/network-namespace.ts";
import type { Docker } from "../docker/docker.ts";
import { isOff } from "../mapping/metadata.ts";
import { LeaseKeeper } from "./keeper.ts";
import { Leases } from "./leases.ts";
import { linuxKernel } from "./linux.ts";

interface Options {
	/** Whether to install the table even before a container needs a lease, because a proxy may have old ones. */
	readonly startsEarly: boolean;
	readonly clock: Clock;
	readonly logger: Logger;
	readonly signal: AbortSignal;
}

/** Leases change the machine's firewall, so they need `DISCO_LEASES`. disco-edge and the Debian package set it. */
export function wantsLeases(environment: Readonly<Record<string, string | undefined>>): boolean {
	return process.platform === "linux" && !isOff(environment["DISCO_LEASES"] || "false");
}

/** Returns the leases for the containers of this machine's Docker. They are kept up until `signal` is aborted. */
export function openLeases(docker: Docker, options: Options): Leases {
	const dependencies = { ...options, kernel: linuxKernel, networkId: ownNetworkId() };
	return new Leases(docker, new LeaseKeeper(dependencies), dependencies);
}
