import { expect, it } from "vitest";
import { DiscoError } from "../../../../lib/errors.ts";
import { read, write } from "../../../datacenter/testing/test-server.ts";
import type { Caller } from "../caller.ts";
import { kvClient } from "./kv.ts";

it("names the reason if the servers do not know the methods, and keeps other errors", async () => {
	const clientWith = (message: string) => {
		const call = () => Promise.reject(new DiscoError("RPC_FAILED", message));
		return kvClient({ datacenter: "dc1", address: () => "10.0.0.1:8300", call } satisfies Caller);
	};
	const older = clientWith("rpc: can't find method Disco.KVChange");
	const page = { prefix: "", search: "", inValues: false, after: "", limit: 1 };
	await expect(older.page?.(page, read)).rejects.toMatchObject({ code: "KV_METHOD_UNKNOWN" });
	const change = { kind: "delete", names: ["a"] } as const;
	await expect(older.change?.(change, { ...write, isDryRun: false })).rejects.toMatchObject({
		code: "KV_METHOD_UNKNOWN",
	});
	await expect(older.historyKeys?.("app/", read)).rejects.toMatchObject({ code: "KV_METHOD_UNKNOWN" });
	await expect(clientWith("disk full").page?.(page, read)).rejects.toMatchObject({ code: "RPC_FAILED" });
});
