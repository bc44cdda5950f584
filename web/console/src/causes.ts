/** The causes and fixes of the members' own findings. They can name files and addresses, so only root and monitors get them. */
import { data } from './api';
import type { Finding } from './cluster';

/** src/services/Etcd.Doctor/Reading/RootMetrics.cs writes it. */
export interface Cause {
  summary: string;
  cause: string;
  fix: string;
}

export async function readCauses(signal: AbortSignal): Promise<Cause[]> {
  const { mayMonitor } = await data<{ mayMonitor: boolean }>('user', signal);
  return mayMonitor ? (await data<{ problems: Cause[] }>('problems', signal)).problems : [];
}

/** The lines that follow a finding. */
export function explain(finding: Finding, causes: Cause[]): string[] {
  // A fix without a command may only say where to look, so it does not replace the member's own words.
  // Nor does the note for a member that was started by hand.
  const hasFix = finding.fix && finding.cure && !finding.fix.startsWith('if the member was started by hand');
  const own = hasFix ? [] : causes.filter(({ summary }) => finding.what.includes(summary));
  const fixes = [...own.map(({ fix }) => fix), finding.fix ?? ''];
  const lines = [...own.map(({ cause }) => cause && `Cause: ${cause}`), ...fixes.map((fix) => fix && `Fix: ${fix}`)];
  return [...new Set(lines)].filter(Boolean);
}
