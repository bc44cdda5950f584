/** What the findings mean for clients: whether the cluster still serves them. */
import type { Cluster, Finding, Member } from './cluster';

export interface Condition {
  /** An outage is a cluster without a leader. */
  level: 'good' | 'warning' | 'error' | 'outage';
  /** The worst first. */
  findings: Finding[];
  /** Set if members have failed, and the others serve all the same. */
  stillServes?: string;
}

export const hasNoQuorum = (cluster: Cluster): boolean => cluster.diagnosis.findings.some((finding) => finding.check === 'quorum');

const isAbout = (finding: Finding, member: Member) => finding.check === 'members' && finding.member === member.name;

const hasFailed = (cluster: Cluster, member: Member) =>
  member.role === 'down' ||
  member.role === 'new' ||
  cluster.diagnosis.findings.some((finding) => finding.severity === 'error' && isAbout(finding, member));

/** Of the member that serves the page: what it shows may be old. */
export const lacksLeader = (cluster: Cluster): boolean =>
  hasNoQuorum(cluster) || cluster.members.some((member) => member.id === cluster.asked && hasFailed(cluster, member));

export function conditionOf(cluster: Cluster): Condition {
  const { findings } = cluster.diagnosis;
  if (findings.length === 0) return { level: 'good', findings };
  if (hasNoQuorum(cluster)) return { level: 'outage', findings };

  const voters = cluster.members.filter((member) => member.votes);
  const working = voters.filter((member) => !hasFailed(cluster, member));
  const spare = working.length - (Math.floor(voters.length / 2) + 1);
  // For an election timeout, members still name a leader that is dead or has lost its majority.
  const serves = spare >= 0 && working.some((member) => member.role === 'leader') && !lacksLeader(cluster);
  const hasOtherError = findings.some((finding) => finding.severity === 'error' && finding.check !== 'members');
  if (!serves || hasOtherError) return { level: findings[0].severity, findings };

  const margin = spare === 0 ? 'One more failure would stop it.' : `It can lose ${spare} more.`;
  const stillServes = `The cluster still serves reads and writes, with ${working.length} of ${voters.length} voting members. ${margin}`;
  return {
    level: 'warning',
    findings: findings.map((finding) => ({ ...finding, severity: 'warning' })),
    stillServes: cluster.members.some((member) => hasFailed(cluster, member)) ? stillServes : undefined,
  };
}
