# Builds, grows, upgrades and repairs a cluster on the machines of the group "etcd" (docs/deploy/ansible.md):
#   ansible-playbook -i inventory.ini etcd.yml -e etcd_package=/path/to/etcd.deb [-e etcd_new_cluster=true]
# Every step looks at the machine first, so a run that was interrupted can be repeated.

- name: Look at all machines
  hosts: etcd
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - ansible.builtin.import_tasks: tasks/survey.yml

- name: Create the cluster, if no machine is a member
  hosts: etcd[0]
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - ansible.builtin.include_tasks: tasks/init.yml
      when: etcd_members | length == 0 and etcd_may_found | bool

- name: Check the members
  hosts: etcd
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - ansible.builtin.include_tasks: tasks/verify.yml
      when: inventory_hostname in etcd_members

- name: Add the empty machines, one at a time
  hosts: etcd
  become: true
  gather_facts: false
  any_errors_fatal: true
  serial: 1
  tasks:
    - ansible.builtin.include_tasks: tasks/join.yml
      when: inventory_hostname not in etcd_members + [etcd_inviter]

- name: Upgrade the members, one at a time
  hosts: etcd
  become: true
  gather_facts: false
  any_errors_fatal: true
  serial: 1
  tasks:
    - ansible.builtin.include_tasks: tasks/upgrade.yml
      when: inventory_hostname in etcd_members and etcd_pending.stdout != 'nothing'

- name: Fail if a member serves, but is not ready for its next start or has no working archive
  hosts: etcd
  become: true
  gather_facts: false
  tasks:
    - name: Check the member again
      ansible.builtin.command: etcd check
      changed_when: false
      when: etcd_setup.rc | default(0) != 0 or not (etcd_setup.stdout | default('{}') | from_json).ready | default(true)
