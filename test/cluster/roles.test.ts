import { everyThirdGroup, testRole } from "./roles.ts";

// The client agent's requests go through a server to the leader. roles-long.test.ts has the other groups and roles.

testRole("client", everyThirdGroup);
