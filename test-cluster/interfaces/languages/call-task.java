// Creates a task with generated code, and prints its state: CallTask ADDRESS

import com.example.schedd.CreateTaskRequest;
import com.example.schedd.Task;
import com.example.schedd.TaskServiceGrpc;
import io.grpc.netty.NettyChannelBuilder;
import java.net.InetSocketAddress;

class CallTask {
  public static void main(String[] arguments) {
    var parts = arguments[0].split(":");
    var address = new InetSocketAddress(parts[0], Integer.parseInt(parts[1]));
    var channel = NettyChannelBuilder.forAddress(address).usePlaintext().build();
    var task = Task.newBuilder();
    task.getDelayBuilder().setSeconds(3600);
    task.getTargetBuilder().getWorkerBuilder().setHandler("greet");
    var request = CreateTaskRequest.newBuilder().setTask(task).build();
    var answer = TaskServiceGrpc.newBlockingStub(channel).createTask(request);
    // It also loads the descriptors, which the compiler does not check.
    System.out.println(answer.getTask().getState().getValueDescriptor().getName());
    channel.shutdownNow();
  }
}
