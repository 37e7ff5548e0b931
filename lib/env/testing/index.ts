/** A simulated environment that depends only on a seed, for tests and simulations. */
export { FakeClock, settle } from "./fake-clock.ts";
export { type DiskOperation, FakeDisk } from "./fake-disk.ts";
export { FakeNetwork, type NetworkConditions } from "./fake-network.ts";
export { between, fakeRandom } from "./fake-random.ts";
