import { DiscoError } from "../../../lib/errors.ts";

export function noLeaderHere(): DiscoError {
	return new DiscoError(
		"NO_LEADER",
		"this server is not the leader; send the request to the leader, or try again in a moment",
		{
			retryable: true,
		},
	);
}

export function leadershipTransferring(): DiscoError {
	return new DiscoError(
		"LEADERSHIP_TRANSFERRING",
		"leadership is being transferred to another server; try again in a moment",
		{
			retryable: true,
		},
	);
}

export function configurationBusy(reason: string): DiscoError {
	return new DiscoError("CONFIGURATION_BUSY", `the cluster's servers cannot be changed yet: ${reason}; try again`, {
		retryable: true,
	});
}
