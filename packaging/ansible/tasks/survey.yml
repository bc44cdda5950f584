- name: Check the arguments
  ansible.builtin.assert:
    that:
      - etcd_package | default('') is search('[.](deb|rpm)$')
      - etcd_address is defined
      - groups.etcd | difference(ansible_play_hosts_all) | length == 0
      - not ansible_check_mode
    fail_msg: Set etcd_package to a .deb or .rpm file, set etcd_address for each machine, and run without --limit and --check.
    quiet: true

- name: Read the state of the machine
  ansible.builtin.command:
    cmd: sh -s
    stdin: "{{ lookup('ansible.builtin.file', 'stage.sh') }}"
  register: etcd_stage
  changed_when: false

# This fails if a machine has not responded, because that machine has no etcd_stage.
- name: Find the members
  ansible.builtin.set_fact:
    etcd_members: "{{ members }}"
    etcd_inviter: "{{ (members + groups.etcd) | first }}"
  vars:
    stages: "{{ groups.etcd | map('extract', hostvars, ['etcd_stage', 'stdout']) | map('mandatory') | list }}"
    members: "{{ groups.etcd | zip(stages) | rejectattr(1, 'eq', 'empty') | map('first') | list }}"

- name: Leave other installations alone
  ansible.builtin.fail:
    msg: >-
      This machine has Go's etcd, a release without --if-needed, or a member that neither etcd init nor etcd join has set up.
      Upgrade or remove it by hand.
  when: etcd_stage.stdout == 'foreign'

- name: Create a cluster only on request
  ansible.builtin.fail:
    msg: >-
      No machine is a member. To create an empty cluster, add -e etcd_new_cluster=true. If the cluster was lost, add
      -e etcd_restore_from=ARCHIVE_URL.
  when: etcd_members | length == 0 and not etcd_may_found | bool

- name: Start no second cluster
  ansible.builtin.fail:
    msg: etcd init has prepared a new cluster on this machine, but other machines are already members. Wipe this machine.
  when: etcd_stage.stdout == 'founding' and etcd_members | length > 1

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ etcd_package }}"
    dest: "{{ etcd_package_copy }}"
    mode: "0644"

- ansible.builtin.import_tasks: pending.yml
