# This comes after the installation, because the package creates the user etcd.
- name: Create the folder for the settings
  ansible.builtin.file:
    path: /etc/etcd
    state: directory
    mode: "0755"

- name: Copy the keys and other files
  ansible.builtin.copy:
    src: "{{ item }}"
    dest: /etc/etcd/
    owner: etcd
    mode: "0400"
  loop: "{{ etcd_files | default([]) }}"
  diff: false

- name: Write the credentials and further settings
  ansible.builtin.lineinfile:
    path: /etc/etcd/etcd.conf
    regexp: ^{{ item.key }}=
    line: "{{ item.key }}={{ item.value | string | to_json(ensure_ascii=false) }}"
    create: true
    mode: "0600"
  loop: "{{ etcd_settings | default({}) | dict2items }}"
  no_log: true
