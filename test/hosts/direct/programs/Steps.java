// Steps NUMBER PAUSE: like steps.py, but it rewrites its result at each step.
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;

class Steps {
  public static void main(String[] arguments) throws Exception {
    Random random = new Random(Long.parseLong(arguments[0]));
    Path result = Files.writeString(Path.of(arguments[0] + ".result"), "");
    for (int step = 0; step < 20; ++step) {
      Files.writeString(result, Files.readString(result) + random.nextInt() + "\n");
      System.out.println(arguments[0] + " " + Files.size(result));
      Thread.sleep((long) (1000 * Double.parseDouble(arguments[1])));
    }
  }
}
