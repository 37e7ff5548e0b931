import { allScenarios, otherGroups, testRole } from "./roles.ts";

testRole("client", otherGroups);
testRole("follower", allScenarios);
testRole("leader", allScenarios);
