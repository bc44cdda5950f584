/** The open dialog for a user or role, and what was typed into it. Both outlast the end of a login; passwords do not. */
import { keptForUser, useKept } from '../../kept';

/** Without a name, a new one. */
export interface Subject {
  kind: 'user' | 'role';
  name?: string;
}

const subject = keptForUser<Subject | null>(null);
const fields = keptForUser<Record<string, string>>({});

export const useSubject = (): Subject | null => useKept(subject);

export const clearFields = (): void => fields.set({});

export function setSubject(next: Subject | null): void {
  subject.set(next);
  clearFields();
}

export function keepField(name: string, value: string): void {
  fields.set({ ...fields.get(), [name]: value });
}

/** The properties of an `input` or a `select` whose value is kept. */
export function useField(name: string, initial = '') {
  const value = useKept(fields)[name] ?? initial;
  return { name, value, onInput: (event: Event) => keepField(name, (event.currentTarget as HTMLInputElement).value) };
}
