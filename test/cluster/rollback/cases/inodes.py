"""A rollback recreates what the job has removed, as another inode."""
from scripted_job import case


@case()
def removed_directory_keeps_its_inode(job):
    """Programs such as tar recognise a directory by its inode number."""
    job.crash("""before=$(stat -c %i d); stop 1; stat -c %i d | grep -cx $before
                 rmdir d; stop 2""", setup="mkdir d")
    job.shell("mkdir other{1..200}")  # these take the free numbers
    job.finish()


@case()
def older_checkpoint_knows_one_of_two_links(job):
    job.start("stop 1; echo 2 1<>b; stop 2; cat a; echo 3 1<>a; rm a b; stop 3",
              "--keep", "2", setup="echo 1 >a; ln a b")
    job.run_to(2)
    job.save()
    job.run_to(3)
    job.kill()
    job.resume()
    job.run_to(3)
    job.kill()
    job.check_exact_from_first()
