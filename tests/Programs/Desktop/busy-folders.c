// Preloaded into Wine's server. Windows renames no folder while a file in it is open or mapped, and Wine lacks that rule.
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

// The server has a descriptor for every file that a Windows program uses, and its paths are absolute and free of links.
static int has_open_file(const char *folder)
{
    size_t length = strlen(folder);
    char path[PATH_MAX];
    int found = 0;
    DIR *descriptors = opendir("/proc/self/fd");
    for (struct dirent *entry; !found && (entry = readdir(descriptors));) {
        ssize_t bytes = readlinkat(dirfd(descriptors), entry->d_name, path, sizeof path);
        found = bytes > (ssize_t)length && memcmp(path, folder, length) == 0 && path[length] == '/';
    }
    closedir(descriptors);
    return found;
}

int rename(const char *from, const char *to)
{
    if (!has_open_file(from))
        return renameat(AT_FDCWD, from, AT_FDCWD, to);
    errno = EACCES;
    return -1;
}
