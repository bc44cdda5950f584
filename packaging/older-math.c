/* glibc 2.29 added new versions of these functions, and a linker takes the newest. They are all that would keep the programs from running on
 * glibc 2.28 (RHEL 8), so older-linker.sh sends their calls here with --wrap, and from here to the first version, which every glibc has. */
#ifdef __x86_64__
#define FIRST_VERSION "GLIBC_2.2.5"
#else
#define FIRST_VERSION "GLIBC_2.17"
#endif

#define USE_FIRST_VERSION(name, parameters, arguments)            \
    __asm__(".symver first_" #name ", " #name "@" FIRST_VERSION); \
    double first_##name parameters;                               \
    double __wrap_##name parameters { return first_##name arguments; }

USE_FIRST_VERSION(exp, (double x), (x))
USE_FIRST_VERSION(exp2, (double x), (x))
USE_FIRST_VERSION(log, (double x), (x))
USE_FIRST_VERSION(log2, (double x), (x))
USE_FIRST_VERSION(pow, (double x, double y), (x, y))
