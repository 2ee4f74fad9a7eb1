/*
 * A PKCS #11 library that passes calls on to the one in SHIM_LIBRARY, and behaves as other HSMs do. It exports only
 * C_GetFunctionList, and calls its token's slot 0x2000000000000001.
 *
 * SHIM_AWAY   C_Initialize fails while this file exists, and keeps failing in that process.
 * SHIM_NONCE  "written": the GCM nonce must be zero and is replaced. "appended": it is ignored, and the one in use follows
 *             the output. "zero": it must be zero and is used as it is.
 */
#include <dlfcn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

typedef unsigned long word;
typedef word (*function)(word, word, word, word, word);
struct list { word version; function at[68]; };
struct mechanism { word type; unsigned char **parameters; word length; };

enum { INITIALIZE = 0, GET_SLOT_LIST = 4, OPEN_SESSION = 12, ENCRYPT_INIT = 29, ENCRYPT = 30 };
enum { DEVICE_ERROR = 0x30, MECHANISM_PARAM_INVALID = 0x71, NONCE_BYTES = 12 };

static struct list *real, own;
static unsigned char drawn[NONCE_BYTES];

static int nonce_is(const char *mode) {
  return getenv("SHIM_NONCE") && !strcmp(getenv("SHIM_NONCE"), mode);
}

static word initialize(word arguments, word b, word c, word d, word e) {
  static int failed;
  failed |= getenv("SHIM_AWAY") && !access(getenv("SHIM_AWAY"), F_OK);
  return failed ? DEVICE_ERROR : real->at[INITIALIZE](arguments, b, c, d, e);
}

static word open_session(word slot, word flags, word application, word notify, word session) {
  word slots[8], count = 8;
  if (slot == 0x2000000000000001 && !real->at[GET_SLOT_LIST](1, (word)slots, (word)&count, 0, 0)) slot = slots[0];
  return real->at[OPEN_SESSION](slot, flags, application, notify, session);
}

static word encrypt_init(word session, word mechanism, word key, word d, word e) {
  static const unsigned char zero[NONCE_BYTES];
  if (getenv("SHIM_NONCE")) {
    unsigned char **nonce = ((struct mechanism *)mechanism)->parameters;
    if (getrandom(drawn, NONCE_BYTES, 0) != NONCE_BYTES) return DEVICE_ERROR;
    if (nonce_is("appended")) *nonce = drawn;
    else if (memcmp(*nonce, zero, NONCE_BYTES)) return MECHANISM_PARAM_INVALID;
    else if (nonce_is("written")) memcpy(*nonce, drawn, NONCE_BYTES);
  }
  return real->at[ENCRYPT_INIT](session, mechanism, key, d, e);
}

static word encrypt_data(word session, word input, word input_length, word output, word length) {
  word result = real->at[ENCRYPT](session, input, input_length, output, length);
  if (result == 0 && nonce_is("appended")) {
    memcpy((unsigned char *)output + *(word *)length, drawn, NONCE_BYTES);
    *(word *)length += NONCE_BYTES;
  }
  return result;
}

word C_GetFunctionList(struct list **list) {
  word (*get)(struct list **) = dlsym(dlopen(getenv("SHIM_LIBRARY"), RTLD_NOW), "C_GetFunctionList");
  word result = get(&real);
  own = *real;
  own.at[INITIALIZE] = initialize;
  own.at[OPEN_SESSION] = open_session;
  own.at[ENCRYPT_INIT] = encrypt_init;
  own.at[ENCRYPT] = encrypt_data;
  *list = &own;
  return result;
}
