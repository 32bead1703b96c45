"""Creates a task with generated code, and prints its state: call.py ADDRESS"""

import importlib
import pkgutil
import sched
import sys

import grpc
import schedd_api.v1
from schedd_api.v1 import task_service_pb2, task_service_pb2_grpc, task_state_pb2

assert sched.scheduler, "Python's own module is still there"
for module in pkgutil.iter_modules(schedd_api.v1.__path__):
    importlib.import_module(f"schedd_api.v1.{module.name}")

request = task_service_pb2.CreateTaskRequest()
request.task.delay.seconds = 3600
request.task.target.worker.handler = "greet"
with grpc.insecure_channel(sys.argv[1]) as channel:
    answer = task_service_pb2_grpc.TaskServiceStub(channel).CreateTask(request)
print(task_state_pb2.TaskState.Name(answer.task.state))
