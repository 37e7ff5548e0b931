import { DiscoError } from "../../../lib/errors.ts";
import type { Server } from "../../endpoints/index.ts";
import type { AdmissionRecord, EnrollmentRecord } from "../../state/index.ts";
import { routesKeyId, sealFor } from "../identity/index.ts";
import type { Followers } from "./follow.ts";
import { collectServerPublicKeys, updateEnrollment } from "./rotation.ts";
import { isToolToken } from "./tool-tokens.ts";

/**
 * Stores a new routes key, the secret with which balancers encrypt private keys. It is encrypted separately for each
 * server that is still a member. Agents notice that the key's ID has changed, and fetch the key by renewing their
 * certificates, which a removed agent cannot do. Fails with `ROTATION_REFUSED`.
 */
export async function replaceRoutesKey(
	key: string,
	server: Server,
	record: EnrollmentRecord,
	followers: Followers,
): Promise<void> {
	if (!/^[A-Za-z\d+/]{43}=$/.test(key)) throw rotationRefusedError("the key must be 32 bytes in base64");

	const admissions = server.store.enrollment.admissions();
	const publicKeys = Object.entries(collectServerPublicKeys(admissions, followers.all(), /* isUrgent */ false));
	const sealed = Object.fromEntries(publicKeys.map(([nodeId, publicKey]) => [nodeId, sealFor(publicKey, key)]));

	const isStored = await updateEnrollment(server, record, { routesKey: { id: routesKeyId(key), sealed } });
	if (!isStored) throw rotationRefusedError("another change was made at the same time; try again");
}

/** Returns whether an agent was admitted with a balancer token, and may therefore have the balancers' secret. */
export function runsBalancer({ accessorIds }: AdmissionRecord, { store }: Server): boolean {
	return accessorIds.some((id) => isToolToken("balancer", store.acl.tokens.get(id).value));
}

function rotationRefusedError(reason: string): DiscoError {
	return new DiscoError("ROTATION_REFUSED", reason);
}
