import { fakeRandom } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { testEngine } from "../raft/testing/shared-tests.ts";
import { EtcdLog } from "./index.ts";
import { MemoryEtcd } from "./testing/memory-etcd.ts";

testEngine({
	name: "etcd log",
	make: (machine) =>
		new EtcdLog({
			self: { id: "s1", address: "s1:8300" },
			client: new MemoryEtcd(nodeClock).client(),
			prefix: "disco/dc1/",
			datacenter: "dc1",
			leaseMs: 2_000,
			machine,
			clock: nodeClock,
			random: fakeRandom(1),
			logger: silentLogger,
		}),
	ready: async (log) => {
		while (log.state().role !== "leader") await new Promise((resolve) => setImmediate(resolve));
	},
	rejectedRestoreAdvancesIndex: true,
});
