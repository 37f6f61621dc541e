/* An addon of Node-API that doubles a number: at once, by callback, and by promise. */
#include <stdlib.h>
#include <unistd.h>

/* Declared here, since not every installation of Node has its headers. */
typedef void *handle;
int napi_get_cb_info(handle, handle, size_t *, handle *, handle *, void **);
int napi_get_value_int32(handle, handle, int *);
int napi_create_int32(handle, int, handle *);
int napi_create_string_utf8(handle, const char *, size_t, handle *);
int napi_create_function(handle, const char *, size_t, void *, void *, handle *);
int napi_set_named_property(handle, handle, const char *, handle);
int napi_create_reference(handle, handle, unsigned, handle *);
int napi_get_reference_value(handle, handle, handle *);
int napi_call_function(handle, handle, handle, size_t, handle *, handle *);
int napi_create_promise(handle, handle *, handle *);
int napi_resolve_deferred(handle, handle, handle);
int napi_create_async_work(handle, handle, handle, void *, void *, void *, handle *);
int napi_queue_async_work(handle, handle);

struct job {
  int number;
  handle callback, deferred;
};

/* Smaller numbers take longer. */
static void work(handle env, struct job *job) {
  usleep((5 - job->number % 5) * 2000);
  job->number *= 2;
}

static void finish(handle env, int status, struct job *job) {
  handle result, callback;
  napi_create_int32(env, job->number, &result);
  if (job->callback == NULL) {
    napi_resolve_deferred(env, job->deferred, result);
    return;
  }
  napi_get_reference_value(env, job->callback, &callback);
  napi_call_function(env, callback, callback, 1, &result, NULL);
}

static handle later(handle env, handle call) {
  size_t count = 2;
  handle args[2], name, queued, promise = NULL;
  struct job *job = calloc(1, sizeof *job);
  napi_get_cb_info(env, call, &count, args, NULL, NULL);
  napi_get_value_int32(env, args[0], &job->number);
  if (count == 2) napi_create_reference(env, args[1], 1, &job->callback);
  else napi_create_promise(env, &job->deferred, &promise);
  napi_create_string_utf8(env, "double", 6, &name);
  napi_create_async_work(env, NULL, name, work, finish, job, &queued);
  napi_queue_async_work(env, queued);
  return promise;
}

static handle now(handle env, handle call) {
  size_t count = 2;
  handle args[2], result;
  int number = 0;
  napi_get_cb_info(env, call, &count, args, NULL, NULL);
  napi_get_value_int32(env, args[0], &number);
  napi_create_int32(env, 2 * number, &result);
  if (count == 2) napi_call_function(env, args[1], args[1], 1, &result, NULL);
  return result;
}

handle napi_register_module_v1(handle env, handle exports) {
  handle function;
  napi_create_function(env, "later", 5, later, NULL, &function);
  napi_set_named_property(env, exports, "later", function);
  napi_create_function(env, "now", 3, now, NULL, &function);
  napi_set_named_property(env, exports, "now", function);
  return exports;
}
