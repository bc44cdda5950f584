/** The causes and fixes of the members' own findings. They can name files and addresses, so only root gets them. */
import { data } from './api';
import type { Finding } from './cluster';

/** src/Etcd.Doctor/Reading/RootMetrics.cs writes it. */
export interface Cause {
  summary: string;
  cause: string;
  fix: string;
}

export async function readCauses(signal: AbortSignal): Promise<Cause[]> {
  const { isRoot } = await data<{ isRoot: boolean }>('user', signal);
  return isRoot ? (await data<{ problems: Cause[] }>('problems', signal)).problems : [];
}

/** The lines that follow a finding. */
export function explain(finding: Finding, causes: Cause[]): string[] {
  if (finding.fix) return [`Fix: ${finding.fix}`];
  const own = causes.filter(({ summary }) => finding.what.includes(summary));
  const lines = [...own.map(({ cause }) => cause && `Cause: ${cause}`), ...own.map(({ fix }) => fix && `Fix: ${fix}`)];
  return [...new Set(lines)].filter(Boolean);
}
