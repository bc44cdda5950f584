import type { Access } from '../../access';
import { showName } from '../../bytes';
import { EditDialog } from './EditDialog';
import { NewRole, RoleForms } from './RoleForms';
import { NewUser, UserForms } from './UserForms';

/** Without a name, a new one. */
export interface Subject {
  kind: 'user' | 'role';
  name?: string;
}

interface Props {
  access: Access;
  subject: Subject;
  onSubject: (subject: Subject | null) => void;
  onChange: () => void;
}

export function AccessEditor({ access, subject: { kind, name }, onSubject, onChange }: Props) {
  const [New, Forms] = kind === 'user' ? [NewUser, UserForms] : [NewRole, RoleForms];
  const close = () => onSubject(null);
  return (
    <EditDialog title={name === undefined ? `New ${kind}` : `The ${kind} ${showName(name)}`} onChange={onChange} onClose={close}>
      {(propose) =>
        name === undefined ? (
          <New propose={propose} onAdded={(added) => onSubject({ kind, name: added })} />
        ) : (
          <Forms access={access} name={name} propose={propose} onDeleted={close} />
        )
      }
    </EditDialog>
  );
}
