import { leaseGrant, leaseKeepAlive, status, txn, watch } from "../../../agent/etcd/client/messages.ts";
import {
	decodeEvent,
	decodeSubscribeRequest,
	encodeEvent,
	encodeSubscribeRequest,
} from "../../../agent/rpc/grpc/messages.ts";
import { catchExpected, type Target } from "../target.ts";

const isRefusal = (error: Error) =>
	error instanceof RangeError ||
	// Like Go's decoder, protobufjs refuses a string that is not UTF-8.
	("code" in error && error.code === "ERR_ENCODING_INVALID_ENCODED_DATA") ||
	/^(?:invalid (?:varint|wire type)|invalid end group|missing required|illegal|maximum)/i.test(error.message);

/** Fuzzes gRPC messages: requests from Consul clients, and replies from etcd. */
export const target: Target = {
	bytesMax: 64 * 1024,
	samples: () => [
		encodeSubscribeRequest({ key: "web", token: "t", index: 7, datacenter: "dc2" }),
		encodeSubscribeRequest({}),
		encodeEvent({
			Index: 5,
			ServiceHealth: { Op: 1, CheckServiceNode: { Node: { Node: "n1", Address: "10.0.0.1" } } },
		}),
		// A successful transaction with one key, and a change to that key.
		Buffer.from("0a021805100112160a020a00120e12120a0161100118012001 2a0162".replaceAll(" ", ""), "hex"),
		Buffer.from("5a0d0801120908011203616263100118022a0162", "hex"),
	],
	run(input) {
		const request = catchExpected(() => decodeSubscribeRequest(input), isRefusal);
		if (request !== undefined) {
			const again = decodeSubscribeRequest(encodeSubscribeRequest(request));
			if (again.key !== request.key || again.token !== request.token || again.index !== request.index)
				throw new Error("a request changes when it is sent again");
		}
		catchExpected(() => decodeEvent(input), isRefusal);
		for (const { decode } of [txn, watch, leaseGrant, leaseKeepAlive, status])
			catchExpected(() => decode(input), isRefusal);
	},
};
