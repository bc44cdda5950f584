# This comes after the installation, because the package creates the user etcd.
- name: Create the folder for the settings, or leave its mode as it is
  ansible.builtin.command:
    cmd: mkdir -m 755 /etc/etcd
    creates: /etc/etcd

- name: Copy the keys and other files
  ansible.builtin.copy:
    src: "{{ item }}"
    dest: /etc/etcd/
    owner: etcd
    mode: "0400"
  loop: "{{ etcd_files | default([]) }}"
  diff: false

# Without pipelining, Ansible would write the task and its input to the machine's disk.
- name: Put the encryption key into memory
  ansible.builtin.command:
    cmd: install -m 600 /dev/stdin {{ etcd_key_in_memory }}
    stdin: "{{ lookup('ansible.builtin.file', etcd_tpm_key) }}"
  vars:
    ansible_pipelining: true
  when: etcd_tpm_key is defined
  no_log: true

- name: Put the bucket's login into memory
  ansible.builtin.command:
    cmd: install -m 600 /dev/stdin {{ etcd_login_in_memory }}
    stdin: "{% for each in etcd_login %}{{ each.key }}={{ each.value | quote }} {% endfor %}"
  vars:
    ansible_pipelining: true
  when: etcd_login | length > 0
  no_log: true

- name: Write the credentials and further settings
  ansible.builtin.lineinfile:
    path: /etc/etcd/etcd.conf
    regexp: ^{{ item.key }}=
    line: "{{ item.key }}={{ item.value | string | to_json(ensure_ascii=false) }}"
    create: true
    mode: go=
  loop: "{{ etcd_settings | default({}) | dict2items | reject('in', etcd_login) | list }}"
  no_log: true
